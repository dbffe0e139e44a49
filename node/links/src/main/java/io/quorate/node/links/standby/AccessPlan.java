/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.standby;

import io.quorate.internal.v1.IssuerCommand;
import io.quorate.internal.v1.StoredIssuer;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.namespace.Limit;
import io.quorate.node.cluster.namespace.Namespace;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.cluster.security.Quota;
import io.quorate.node.cluster.security.Rule;
import io.quorate.node.cluster.security.Token;
import io.quorate.node.cluster.security.User;
import io.quorate.node.cluster.security.issuer.Issuer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The steps that make this cluster's users and rules equal to those of the source. It tries each on a state of its own, so any
 * thread may make a plan.
 *
 * <p>A large plan takes several entries of the registry. Its order keeps a user from getting a right in between that it has neither
 * before nor after:
 *
 * <ol>
 *   <li>All that the source has revoked goes.
 *   <li>New users come, but are disabled.
 *   <li>New rules that deny come.
 *   <li>All else that is new comes.
 *   <li>Old rules that deny go.
 * </ol>
 */
final class AccessPlan {
    /** A step may need a later one: the last administrator goes only after the next has come. */
    private static final int MAX_PASSES = 3;

    private static final int MAX_LEFT_OUT = 5;

    /** A step, with its description for an operator. That has no secret. */
    record Step(AccessChange change, String text) {}

    private final AccessState here;
    private final AccessState.Image source;

    /** The local administrators. */
    private final Set<String> local = new TreeSet<>();

    // What the source has, without the names of local administrators.
    private final Map<String, User> users;
    private final Map<String, Token> tokens;
    private final Set<Rule> rules = new LinkedHashSet<>();

    private final List<Step> steps = new ArrayList<>();
    private final List<String> refusals = new ArrayList<>();

    /** @param nowMillis a token that has expired by then is not copied, because the registry would drop it to make room */
    AccessPlan(AccessState.Image before, AccessState.Image source, long nowMillis) {
        this.here = new AccessState(before);
        this.source = source;
        before.users().stream()
                .map(User::name)
                .filter(here::isLocalAdministrator)
                .forEach(local::add);
        this.users = byName(source.users().stream().filter(user -> follows(user.name())), User::name);
        this.tokens = byName(
                source.tokens().stream().filter(token -> follows(token.user()) && !token.isExpiredAt(nowMillis)),
                Token::id);
        source.rules().stream().filter(rule -> follows(rule.principal())).forEach(rules::add);
        for (int pass = 0; pass == 0 || (pass < MAX_PASSES && !refusals.isEmpty()); pass++) {
            refusals.clear();
            revoke();
            grant();
        }
    }

    List<Step> steps() {
        return steps;
    }

    Set<String> localAdministrators() {
        return local;
    }

    /** Says what still differs after the steps, with the cures. */
    List<String> leftOut() {
        List<String> all = refusals.stream().distinct().toList();
        return all.size() <= MAX_LEFT_OUT
                ? all
                : Stream.concat(
                                all.stream().limit(MAX_LEFT_OUT),
                                Stream.of((all.size() - MAX_LEFT_OUT) + " more changes are refused"))
                        .toList();
    }

    private boolean follows(String principal) {
        return !local.contains(principal);
    }

    private void revoke() {
        for (Token token : here.tokens()) {
            if (follows(token.user()) && !token.equals(tokens.get(token.id()))) {
                take(new AccessChange.RevokeToken(token.id()), "revoke token " + token.id());
            }
        }
        removeRules(false);
        for (User user : here.users()) {
            if (follows(user.name()) && !users.containsKey(user.name())) {
                take(new AccessChange.DeleteUser(user.name()), "delete user \"" + user.name() + "\"");
            }
        }
        Map<String, StoredIssuer> issuers =
                byName(source.issuers().stream().map(Issuer::stored), StoredIssuer::getName);
        for (Issuer issuer : here.issuers().all()) {
            StoredIssuer wanted = issuers.get(issuer.name());
            if (wanted == null || !canBecome(issuer, wanted)) {
                change(IssuerCommand.newBuilder().setRemove(issuer.name()), "remove", issuer.name());
            }
        }
        Map<String, Namespace> namespaces = byName(source.namespaces().stream(), Namespace::prefix);
        for (Namespace own : List.copyOf(here.namespaces().all())) {
            Namespace wanted = namespaces.get(own.prefix());
            if (wanted == null) {
                take(new AccessChange.DeleteNamespace(own.prefix()), "delete namespace \"" + own.prefix() + "\"");
            } else {
                alter(own, edit(own, wanted, List.of()));
            }
        }
        putDeletions();
        users.values().forEach(wanted -> put(narrowed(wanted)));
    }

    /** The source may have deleted a user and added it again since the last plan. */
    private void putDeletions() {
        Set<String> inUse =
                new TreeSet<>(users.values().stream().flatMap(User::names).toList());
        source.deletions().forEach((name, millis) -> {
            // A full table would forget an old deletion again, unless its name is in use.
            long covered = inUse.contains(name) ? 0 : here.deletions().getOrDefault(AccessState.FORGOTTEN, 0L);
            if (follows(here.ownerOf(name))
                    && millis > Math.max(covered, here.deletions().getOrDefault(name, 0L))) {
                take(new AccessChange.PutDeletion(name, millis), "refuse the earlier certificates of \"" + name + "\"");
            }
        });
    }

    private void grant() {
        addRules(true);
        users.values().forEach(this::put);
        for (Namespace wanted : source.namespaces()) {
            if (here.namespaces().find(wanted.prefix()) instanceof Result.Ok<Namespace> own) {
                alter(own.value(), edit(own.value(), wanted, wanted.administrators()));
            } else {
                take(
                        new AccessChange.CreateNamespace(
                                edit(Namespace.of(wanted.prefix()), wanted, wanted.administrators())),
                        "create namespace \"" + wanted.prefix() + "\"");
            }
        }
        setQuotas();
        for (Issuer wanted : source.issuers()) {
            Optional<StoredIssuer> own = here.issuers().named(wanted.name()).map(Issuer::asDeclared);
            if (own.isEmpty()) {
                change(IssuerCommand.newBuilder().setAdd(wanted.asDeclared()), "add", wanted.name());
            } else if (!own.get().equals(wanted.asDeclared())) {
                change(IssuerCommand.newBuilder().setAlter(wanted.asDeclared()), "alter", wanted.name());
            }
        }
        for (Token token : tokens.values()) {
            if (!here.token(token.id()).equals(Optional.of(token))) {
                take(new AccessChange.CreateToken(token), "add token " + token.id() + " of \"" + token.user() + "\"");
            }
        }
        addRules(false);
        removeRules(true);
    }

    /** Returns the user with only those of its flags and SANs that it has here already. So two users can swap a SAN, too. */
    private User narrowed(User wanted) {
        Optional<User> own = here.user(wanted.name());
        return new User(
                wanted.name(),
                0,
                wanted.enabled() && own.filter(User::enabled).isPresent(),
                wanted.administrator() && own.filter(User::administrator).isPresent(),
                wanted.auditor() && own.filter(User::auditor).isPresent(),
                own.isPresent() ? wanted.passwords() : List.of(),
                wanted.sans().stream()
                        .filter(own.map(User::sans).orElse(List.of())::contains)
                        .toList(),
                true);
    }

    private void put(User user) {
        User copy = new User(
                user.name(),
                0,
                user.enabled(),
                user.administrator(),
                user.auditor(),
                user.passwords(),
                user.sans(),
                true);
        if (!here.user(user.name()).map(own -> own.withId(0)).equals(Optional.of(copy))) {
            take(new AccessChange.PutUser(copy), "set user \"" + user.name() + "\"");
        }
    }

    private void addRules(boolean deny) {
        Set<Rule> own = new LinkedHashSet<>(here.rules());
        for (Rule rule : rules) {
            if (rule.deny() == deny && !own.contains(rule)) {
                take(new AccessChange.AddRules(List.of(rule)), "add the rule: " + rule.label());
            }
        }
    }

    private void removeRules(boolean deny) {
        for (Rule rule : here.rules()) {
            if (rule.deny() == deny && follows(rule.principal()) && !rules.contains(rule)) {
                take(new AccessChange.RemoveRules(List.of(rule)), "remove the rule: " + rule.label());
            }
        }
    }

    private void setQuotas() {
        Map<String, Quota> own = here.quotas();
        for (String principal : union(own.keySet(), source.quotas().keySet())) {
            Quota wanted = source.quotas().getOrDefault(principal, Quota.NONE);
            if (follows(principal) && !wanted.equals(own.getOrDefault(principal, Quota.NONE))) {
                take(
                        new AccessChange.SetQuota(
                                principal,
                                OptionalLong.of(wanted.writeBytesPerSecond()),
                                OptionalLong.of(wanted.readBytesPerSecond()),
                                OptionalLong.of(wanted.requestsPerSecond()),
                                OptionalLong.of(wanted.connections())),
                        "set the quota of \"" + principal + "\"");
            }
        }
    }

    /** An alteration can unset no setting, and two issuers could not swap their URLs by one. */
    private static boolean canBecome(Issuer own, StoredIssuer wanted) {
        return own.url().equals(wanted.getSettings().getUrl())
                && own.stored().toBuilder()
                        .mergeSettings(wanted.getSettings())
                        .getSettings()
                        .equals(wanted.getSettings());
    }

    private void change(IssuerCommand.Builder command, String verb, String issuer) {
        take(new AccessChange.OfIssuer(command.build()), verb + " issuer \"" + issuer + "\"");
    }

    private static Namespace.Edit edit(Namespace own, Namespace wanted, List<String> addedAdministrators) {
        Map<Limit, Long> limits = new TreeMap<>();
        union(own.limits().keySet(), wanted.limits().keySet()).forEach(limit -> limits.put(limit, wanted.limit(limit)));
        Map<String, String> defaults = wanted.defaults().settings().values();
        Map<String, String> settings = new TreeMap<>();
        union(own.defaults().settings().values().keySet(), defaults.keySet()).stream()
                .filter(AccessPlan::isCopiedDefault)
                .forEach(name -> settings.put(name, defaults.getOrDefault(name, "")));
        return new Namespace.Edit(
                own.prefix(),
                limits,
                OptionalInt.of(wanted.defaults().partitions()),
                OptionalInt.empty(),
                new TopicSettings.Change(settings),
                addedAdministrators,
                own.administrators().stream()
                        .filter(name -> !wanted.administrators().contains(name))
                        .toList());
    }

    /** Replication, zones and tiering are each side's own. The source's values could keep this cluster from creating a topic. */
    private static boolean isCopiedDefault(String setting) {
        return TopicSetting.named(setting).isPresent()
                && Stream.of("remote.", "local.", TopicSetting.TIERING.name(), TopicSetting.LEADER_ZONE.name())
                        .noneMatch(setting::startsWith);
    }

    private void alter(Namespace own, Namespace.Edit edit) {
        if (!edit.applyTo(own).equals(own)) {
            take(new AccessChange.AlterNamespace(edit), "alter namespace \"" + own.prefix() + "\"");
        }
    }

    private void take(AccessChange change, String text) {
        here.copy(change)
                .ifOkOrElse(
                        things -> steps.add(new Step(change, text)),
                        refusal -> refusals.add("cannot " + text + ": " + refusal.message()));
    }

    private static <T> Map<String, T> byName(Stream<T> all, Function<T, String> name) {
        Map<String, T> named = new TreeMap<>();
        all.forEach(each -> named.put(name.apply(each), each));
        return named;
    }

    private static <T extends Comparable<T>> Set<T> union(Collection<T> some, Collection<T> others) {
        Set<T> all = new TreeSet<>(some);
        all.addAll(others);
        return all;
    }
}
