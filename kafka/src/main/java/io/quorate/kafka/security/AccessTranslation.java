/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.node.cluster.security.Rule;
import io.quorate.node.cluster.security.User;
import io.quorate.node.links.proof.SourceAccess;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.jspecify.annotations.Nullable;

/** Translates the ACLs and quotas of a link's source, as if a client had sent them to this cluster. */
public final class AccessTranslation {
    private final SortedSet<String> users = new TreeSet<>();
    private final Set<Rule> rules = new LinkedHashSet<>();
    private final SortedMap<String, SourceAccess.Rates> quotas = new TreeMap<>();
    private final SortedSet<String> widened = new TreeSet<>();
    private final SortedSet<String> leftOut = new TreeSet<>();

    /**
     * Rules have no hosts. So that no host gains a right, an allowance for one host is dropped, and a denial covers all.
     *
     * @param words the ACL for people
     */
    public void addAcl(AclCreation acl, String words) {
        boolean hasHost = !acl.host().equals(Binding.WILDCARD);
        new Binding(
                        acl.resourceType(),
                        acl.resourceName(),
                        acl.resourcePatternType(),
                        acl.principal(),
                        Binding.WILDCARD,
                        acl.operation(),
                        acl.permissionType())
                .toRule()
                .ifOkOrElse(
                        rule -> {
                            if (hasHost && !rule.deny()) {
                                leaveOut(words, "a rule would allow it from all hosts");
                                return;
                            }
                            if (hasHost) {
                                widened.add(words + " becomes a denial for all hosts");
                            }
                            rules.add(rule);
                            addPrincipal(rule.principal());
                        },
                        refusal -> leaveOut(words, refusal.message()));
    }

    /** @param entity names by type; null stands for the default */
    public void addQuota(Map<String, ? extends @Nullable String> entity, Map<String, Double> limits) {
        List<EntityData> parts = new ArrayList<>();
        entity.forEach(
                (type, name) -> parts.add(new EntityData().setEntityType(type).setEntityName(name)));
        String words = parts.stream()
                .map(part -> part.entityType() + " " + Objects.requireNonNullElse(part.entityName(), "<default>"))
                .sorted()
                .collect(Collectors.joining(" and "));
        Optional<Failure> flaw = ClientQuotas.flawOfEntity(parts);
        if (flaw.isPresent()) {
            leaveOut("the quota of " + words, flaw.get().message());
            return;
        }
        Map<String, OptionalLong> rates = new TreeMap<>();
        limits.forEach((key, value) -> ClientQuotas.flawOfLimit(
                        new OpData().setKey(key).setValue(value))
                .ifPresentOrElse(
                        why -> leaveOut(key + " of " + words, why),
                        () -> rates.put(key, OptionalLong.of(value.longValue()))));
        if (!rates.isEmpty()) {
            String principal =
                    Binding.userNamed(Objects.requireNonNullElse(parts.get(0).entityName(), User.EVERY));
            quotas.put(
                    principal,
                    new SourceAccess.Rates(
                            rates.getOrDefault(ClientQuotas.WRITE_RATE, OptionalLong.empty()),
                            rates.getOrDefault(ClientQuotas.READ_RATE, OptionalLong.empty())));
            addPrincipal(principal);
        }
    }

    public void addUser(String kafkaName) {
        String user = Binding.userNamed(kafkaName);
        User.flawOfName(user).ifPresentOrElse(why -> leaveOut("the user " + kafkaName, why), () -> users.add(user));
    }

    private void addPrincipal(String principal) {
        if (!principal.equals(User.EVERY)) {
            users.add(principal);
        }
    }

    public void leaveOut(String what, String why) {
        leftOut.add(what + ": " + why);
    }

    public SourceAccess result() {
        return new SourceAccess(users, List.copyOf(rules), quotas, List.copyOf(widened), List.copyOf(leftOut));
    }
}
