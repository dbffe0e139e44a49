/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.quota.Tenant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The members of a share group")
class ShareMembersTest {
    private ShareMembers members = new ShareMembers(new Allowance(8 << 20, "bytes"));

    private Result<List<String>> beat(String id, int second, String... topics) {
        var beat = new ShareApi.Heartbeat(
                "mail",
                id,
                7,
                "",
                Optional.empty(),
                Optional.of(List.of(topics)).filter(named -> !named.isEmpty()));
        return members.onHeartbeat(beat, Tenant.ANONYMOUS, TimeUnit.SECONDS.toNanos(second));
    }

    /** Each topic has three partitions. */
    private String assignment() {
        return members
                .roster(topic -> IntStream.range(0, 3)
                        .mapToObj(at -> new TopicPartition(topic, at))
                        .toList())
                .members()
                .stream()
                .map(member -> member.id() + member.partitions())
                .collect(Collectors.joining(" "));
    }

    @Test
    @DisplayName("split the partitions of each topic, and share them once there are too few")
    void spread() {
        beat("a", 0, "t");
        beat("b", 0, "t", "u");
        assertEquals("a[t/0, t/2] b[t/1, u/0, u/1, u/2]", assignment());

        Stream.of("b", "c", "d").forEach(id -> beat(id, 0, "t"));
        assertEquals("a[t/0] b[t/1] c[t/2] d[t/0]", assignment());
    }

    @Test
    @DisplayName("take over from a silent one long before its session ends, and give way when it is back")
    void silence() {
        beat("a", 0, "t");
        beat("b", 5, "t");
        members.expire(TimeUnit.SECONDS.toNanos(6), 45_000);
        assertEquals("a[] b[t/0, t/1, t/2]", assignment());

        beat("a", 49);
        assertEquals("a[t/0, t/2] b[t/1]", assignment());

        members.expire(TimeUnit.SECONDS.toNanos(50), 45_000);
        assertEquals("a[t/0, t/1, t/2]", assignment());
        assertTrue(beat("b", 50).isRefusedAs(Reason.UNKNOWN_MEMBER));
    }

    @Test
    @DisplayName("are limited in number and memory, which refuses only newcomers")
    void limits() {
        IntStream.range(0, ShareMembers.MAX_MEMBERS).forEach(id -> beat("m" + id, 0, "t"));
        assertTrue(beat("late", 0, "t").isRefusedAs(Reason.LIMIT_REACHED));

        members = new ShareMembers(new Allowance(2_000, "bytes"));
        beat("a", 0, "t");
        assertTrue(beat("b", 0, "t").isRefusedAs(Reason.OVERLOADED));
        assertEquals(new Result.Ok<>(List.of("t")), beat("a", 1, "t"));
        members.remove("a");
        assertEquals(new Result.Ok<>(List.of("t")), beat("b", 1, "t"));
    }
}
