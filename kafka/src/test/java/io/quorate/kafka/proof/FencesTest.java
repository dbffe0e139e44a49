/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.proof;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The fences among a source's ACLs")
class FencesTest {
    private static AclBinding allow(ResourceType type, String name, PatternType pattern) {
        return new AclBinding(
                new ResourcePattern(type, name, pattern),
                new AccessControlEntry("User:ann", "*", AclOperation.READ, AclPermissionType.ALLOW));
    }

    @Test
    @DisplayName("do not include a denial of the source's operator, and are completed after an interruption")
    void own() {
        List<AclBinding> acls =
                List.of(Fences.label("whole"), Fences.denial("whole"), Fences.label("half"), Fences.denial("theirs"));
        Fences fences = new Fences(acls);

        assertEquals(Set.of("half", "whole"), fences.topics());
        assertEquals(
                acls.subList(0, 3), acls.stream().filter(fences::isPartOfFence).toList());
        assertEquals(List.of("half"), fences.toFence(List.of("whole", "half", "theirs")));
    }

    @Test
    @DisplayName("are never the first ACL of a topic, which could stop its readers")
    void first() {
        List<String> topics = List.of("shop.orders");
        for (AclBinding covering : List.of(
                allow(ResourceType.TOPIC, "shop.orders", PatternType.LITERAL),
                allow(ResourceType.TOPIC, "shop.", PatternType.PREFIXED),
                allow(ResourceType.TOPIC, "*", PatternType.LITERAL))) {
            assertEquals(topics, new Fences(List.of(covering)).toFence(topics));
        }
        Fences others = new Fences(List.of(
                allow(ResourceType.TOPIC, "shop.", PatternType.LITERAL),
                allow(ResourceType.GROUP, "*", PatternType.LITERAL)));
        assertThrows(IllegalStateException.class, () -> others.toFence(topics));
    }
}
