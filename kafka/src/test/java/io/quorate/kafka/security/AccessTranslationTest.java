/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.links.proof.SourceAccess;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The translation of a source's ACLs and quotas")
class AccessTranslationTest {
    private final AccessTranslation access = new AccessTranslation();

    private void add(String principal, String host, AclPermissionType permission) {
        access.addAcl(
                new AclCreation()
                        .setResourceType(ResourceType.TOPIC.code())
                        .setResourceName("orders")
                        .setResourcePatternType(Binding.LITERAL)
                        .setPrincipal(principal)
                        .setHost(host)
                        .setOperation(AclOperation.READ.code())
                        .setPermissionType(permission.code()),
                principal);
    }

    @Test
    @DisplayName("gives no host a right that it lacks at the source, and says what it changes")
    void hosts() {
        add("User:ann", "*", AclPermissionType.ALLOW);
        add("User:bob", "192.0.2.1", AclPermissionType.ALLOW);
        add("User:eve", "192.0.2.1", AclPermissionType.DENY);
        add("Group:staff", "*", AclPermissionType.ALLOW);

        SourceAccess result = access.result();

        assertEquals(
                List.of("ann false", "eve true"),
                result.rules().stream()
                        .map(rule -> rule.principal() + " " + rule.deny())
                        .toList());
        assertEquals(Set.of("ann", "eve"), result.users());
        assertEquals(List.of("User:eve becomes a denial for all hosts"), result.widened());
        assertEquals(List.of("Group:staff", "User:bob"), subjects(result));
    }

    @Test
    @DisplayName("keeps the byte rates of users, and names each other quota")
    void quotas() {
        access.addQuota(Map.of("user", "ann"), Map.of("producer_byte_rate", 100.0, "request_percentage", 5.0));
        access.addQuota(Collections.singletonMap("user", null), Map.of("consumer_byte_rate", 200.0));
        access.addQuota(Map.of("user", "bob", "client-id", "app"), Map.of("producer_byte_rate", 1.0));

        SourceAccess result = access.result();

        assertEquals(
                Map.of(
                        "ann",
                        new SourceAccess.Rates(OptionalLong.of(100), OptionalLong.empty()),
                        "*",
                        new SourceAccess.Rates(OptionalLong.empty(), OptionalLong.of(200))),
                result.quotas());
        assertEquals(Set.of("ann"), result.users());
        assertEquals(
                List.of("request_percentage of user ann", "the quota of client-id app and user bob"), subjects(result));
    }

    private static List<String> subjects(SourceAccess result) {
        return result.leftOut().stream()
                .map(sentence -> sentence.substring(0, sentence.indexOf(": ")))
                .toList();
    }
}
