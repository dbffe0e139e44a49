/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.v1.GroupPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A member that is to begin at latest")
@Timeout(60)
class GroupStartTest extends ConsumerFixture {
    private final ConsumerConfig latest = config.withStart(Position.latest());

    @Test
    @DisplayName("reads a partition without an offset from 0 if its group has an offset in the topic")
    void addedWhileStopped() {
        coordinator.offsets.add(
                GroupPartition.newBuilder().setTopic(TOPIC).setCommitted(0).build());
        append(1, 2);
        coordinator.assign(grant(0, 7).setCommitted(0), grant(1, 7));

        assertEquals("1@0 1@1", read(client.consumer("billing", TOPIC, latest), 2));
        assertEquals(List.of(), coordinator.starts);
    }

    @Test
    @DisplayName("gets the records that are appended between its opening and its assignment, and no earlier ones")
    void appendedBeforeAssignment() {
        coordinator.offsets.add(
                GroupPartition.newBuilder().setTopic("other").setCommitted(5).build());
        append(0, 2);
        GroupConsumer member = client.consumer("billing", TOPIC, latest);
        append(0, 1);

        coordinator.assign(grant(0, 7));

        assertEquals("0@2", read(member, 1));
    }

    @Test
    @DisplayName("has stored the starts of all partitions in one commit when it is open, also of those that others get")
    void allAtOnce() {
        append(0, 2);
        append(1, 3);

        client.consumer("billing", TOPIC, latest);

        assertEquals(List.of("0@2 1@3"), coordinator.starts);
    }

    @Test
    @DisplayName("is not opened if the commit of the starts fails for another reason")
    void startsFail() {
        coordinator.startRefusals.add(ScriptedCoordinator.refusal("LIMIT_REACHED", Map.of()));

        assertThrows(QuorateException.class, () -> client.consumer("billing", TOPIC, latest));
    }

    @Test
    @DisplayName("stores its own start without being polled, if the group has members and refuses that commit")
    void neverPolled() throws Exception {
        coordinator.startRefusals.add(ScriptedCoordinator.refusal("GROUP_NOT_EMPTY", Map.of()));
        append(0, 2);
        coordinator.assign(grant(0, 7));

        client.consumer("billing", TOPIC, latest);

        cluster.awaitRequests("commit 0@2", 1);
    }

    @Test
    @DisplayName("stores offset 0 of a recreated topic although the application refuses the gap")
    void recreated() throws Exception {
        GroupConsumer member = client.consumer("billing", TOPIC, latest);
        cluster.recreate(0, 9, 1);
        append(0, 2);

        coordinator.assign(grant(0, 7).setGroupId(9));

        cluster.awaitRequests("commit 0@0", 1);
        assertEquals(
                new Gap.Recreated(FIRST, 0),
                assertThrows(GapException.class, () -> read(member, 1)).gap());
    }

    @ParameterizedTest(name = "with offsets in {0}")
    @ValueSource(strings = {TOPIC, "other"})
    @DisplayName("opens while a link holds its group beyond the request timeout, and reads after the promotion")
    void heldByLink(String copiedTopic) {
        coordinator.held = true;
        coordinator.offsets.add(GroupPartition.newBuilder()
                .setTopic(copiedTopic)
                .setCommitted(1)
                .build());
        append(0, 2);
        try (QuorateClient impatient =
                QuorateClient.connect(ClientConfig.of(cluster.uri()).withRequestTimeout(Duration.ofSeconds(2)))) {
            GroupConsumer member = impatient.consumer("billing", TOPIC, latest);
            append(0, 1);

            boolean isCopied = copiedTopic.equals(TOPIC);
            coordinator.assign(isCopied ? grant(0, 7).setCommitted(1) : grant(0, 7));
            coordinator.held = false;

            assertEquals(isCopied ? "0@1 0@2" : "0@2", read(member, isCopied ? 2 : 1));
        }
    }

    @Test
    @DisplayName("opens while a partition has no leader, and finds that partition's end later")
    void leaderless() {
        append(0, 2);
        cluster.elect(0, 0);
        coordinator.assign(grant(0, 7));
        try (QuorateClient impatient =
                QuorateClient.connect(ClientConfig.of(cluster.uri()).withRequestTimeout(Duration.ofSeconds(2)))) {
            GroupConsumer member = impatient.consumer("billing", TOPIC, latest);

            cluster.elect(0, 1);

            idleUntil(member, () -> !coordinator.events.isEmpty());
            assertEquals(List.of("commit 0@2"), coordinator.events);
            assertEquals(List.of("1@0"), coordinator.starts);
        }
    }
}
