/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.Confirmation;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.node.links.proof.SourceAccess;
import io.quorate.node.text.ByteSize;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The users, rules and quotas of a source that this cluster lacks. It removes nothing. */
final class AccessCopy {
    /** The limit of one request. */
    private static final int MAX_RULES = 500;

    private final SecurityAdmin security;
    private final SourceAccess access;
    private final List<String> users;
    private final List<String> needPassword;
    /** Denials come first, so a copy that breaks off allows nothing that the source denies. */
    private final List<Rule> rules;

    private final SortedMap<String, Quota> quotas = new TreeMap<>();
    private final List<String> price = new ArrayList<>();

    AccessCopy(SecurityAdmin security, SourceAccess access) {
        this.security = security;
        this.access = access;
        Map<String, Integer> passwords = new TreeMap<>();
        security.listUsers().forEach(user -> passwords.put(user.name(), user.passwords()));
        users = access.users().stream()
                .filter(user -> !passwords.containsKey(user))
                .toList();
        // A name with a colon belongs to a certificate or an issuer.
        needPassword = access.users().stream()
                .filter(user -> !user.contains(":") && passwords.getOrDefault(user, 0) == 0)
                .toList();

        Set<Rule> present = Set.copyOf(security.listRules());
        rules = access.rules().stream()
                .map(rule -> new Rule(
                        rule.principal(),
                        Operation.valueOf(rule.operation().name()),
                        new Resource(
                                Resource.Kind.valueOf(rule.resource().kind().name()),
                                rule.resource().name(),
                                rule.prefix()),
                        rule.deny()))
                .filter(rule -> !present.contains(rule))
                .sorted(Comparator.comparing((Rule rule) -> !rule.denies()).thenComparing(Rule::toString))
                .toList();
        if (rules.stream().anyMatch(Rule::denies)) {
            price.addAll(access.widened());
        }

        Map<String, Quota> before = security.listQuotas();
        access.quotas().forEach((principal, rates) -> {
            Quota old = before.getOrDefault(principal, Quota.EMPTY);
            Quota change = new Quota(
                    changed(principal, old.writeBytesPerSecond(), rates.write()),
                    changed(principal, old.readBytesPerSecond(), rates.read()),
                    OptionalLong.empty(),
                    OptionalLong.empty());
            if (!change.equals(Quota.EMPTY)) {
                quotas.put(principal, change);
            }
        });
    }

    private OptionalLong changed(String principal, OptionalLong old, OptionalLong wanted) {
        if (wanted.isEmpty() || wanted.equals(old)) {
            return OptionalLong.empty();
        }
        if (old.orElse(0) > 0) {
            price.add("this replaces a quota of " + principal + ": " + rate(old) + " becomes " + rate(wanted));
        }
        return wanted;
    }

    /** One sentence for each change that takes more away than the source does. */
    List<String> price() {
        return price.stream().map(TextBytes::escaped).toList();
    }

    void apply() {
        users.forEach(user -> security.createUser(NewUser.named(user)));
        quotas.forEach(security::setQuota);
        for (int from = 0; from < rules.size(); from += MAX_RULES) {
            security.addRules(rules.subList(from, Math.min(rules.size(), from + MAX_RULES)));
        }
    }

    List<String> lines(boolean dryRun) {
        List<String> lines = new ArrayList<>();
        users.forEach(user -> lines.add("user: " + user));
        rules.forEach(rule -> lines.add("rule: " + rule));
        quotas.forEach((principal, quota) -> {
            if (quota.writeBytesPerSecond().isPresent()) {
                lines.add("quota: " + principal + " writes " + rate(quota.writeBytesPerSecond()));
            }
            if (quota.readBytesPerSecond().isPresent()) {
                lines.add("quota: " + principal + " reads " + rate(quota.readBytesPerSecond()));
            }
        });
        access.widened().forEach(sentence -> lines.add("widened: " + sentence));
        access.leftOut().forEach(sentence -> lines.add("left out: " + sentence));
        needPassword.forEach(user -> lines.add("needs a password: " + user));
        lines.add((dryRun ? "would copy " : "copied ") + Confirmation.count(users.size(), "user") + ", "
                + Confirmation.count(rules.size(), "rule") + " and " + Confirmation.count(quotas.size(), "quota"));
        return lines.stream().map(TextBytes::escaped).toList();
    }

    Map<String, Object> json(boolean dryRun) {
        return Json.object(
                "dryRun",
                dryRun,
                "users",
                users,
                "rules",
                rules.stream().map(Rule::toString).toList(),
                "quotas",
                quotas.entrySet().stream()
                        .map(quota -> Json.object(
                                "principal",
                                quota.getKey(),
                                "writeBytesPerSecond",
                                orNull(quota.getValue().writeBytesPerSecond()),
                                "readBytesPerSecond",
                                orNull(quota.getValue().readBytesPerSecond())))
                        .toList(),
                "widened",
                access.widened(),
                "leftOut",
                access.leftOut(),
                "needPassword",
                needPassword);
    }

    private static @Nullable Long orNull(OptionalLong limit) {
        return limit.isPresent() ? limit.getAsLong() : null;
    }

    private static String rate(OptionalLong bytesPerSecond) {
        return ByteSize.formatWithUnit(bytesPerSecond.orElseThrow()) + "/s";
    }
}
