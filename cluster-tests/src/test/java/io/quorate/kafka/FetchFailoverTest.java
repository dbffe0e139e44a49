/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.RawFetch.BY_NAME;
import static io.quorate.kafka.RawFetch.NEWEST;
import static io.quorate.kafka.RawFetch.append;
import static io.quorate.kafka.RawFetch.at;
import static io.quorate.kafka.RawFetch.batch;
import static io.quorate.kafka.RawFetch.call;
import static io.quorate.kafka.RawFetch.error;
import static io.quorate.kafka.RawFetch.fetch;
import static io.quorate.kafka.RawFetch.offsetAt;
import static io.quorate.kafka.RawFetch.offsets;
import static io.quorate.kafka.RawFetch.only;
import static io.quorate.kafka.RawFetch.withIds;
import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A reader of three nodes")
class FetchFailoverTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final List<byte[]> ONE = List.of(batch(10, 1));

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3));
    }

    @AfterEach
    void restore() {
        cluster.restore();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TestNode leaderOfNew(String topic) {
        cluster.createTopic(topic, 1);
        append(cluster, topic, 0, ONE);
        return cluster.leader(topic, 0);
    }

    private static TestNode other(TestNode node) {
        return cluster.node(node.id() % 3 + 1);
    }

    @Test
    @DisplayName(
            "is told the leader with its address from version 16, and is held during an election to hear the winner")
    void hints() {
        TestNode leader = leaderOfNew("hints");
        try (RawClient client = new RawClient(other(leader).kafkaAddress())) {
            FetchRequestData request = withIds(client, fetch("hints", at(0, 0)));
            for (int version : client.versionsOf(ApiMessageType.FETCH)) {
                FetchResponseData response = client.call(request, version, FetchResponseData.class);
                assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(only(response)));
                assertEquals(
                        version < 16 ? -1 : leader.id(),
                        only(response).currentLeader().leaderId());
                assertEquals(
                        version < 16 ? List.of() : List.of(leader.kafkaAddress()),
                        response.nodeEndpoints().stream()
                                .map(node -> node.host() + ":" + node.port())
                                .toList());
            }

            leader.isolate();

            // No pause between the requests, so that one of them meets the election.
            PartitionData answer;
            do {
                long startNanos = System.nanoTime();
                answer = only(client.call(request, NEWEST, FetchResponseData.class));
                boolean isClueless =
                        answer.errorCode() != 0 && answer.currentLeader().leaderId() < 0;
                assertTrue(!isClueless || System.nanoTime() - startNanos >= 1e9, "refused without a hint at once");
            } while (answer.errorCode() != 0
                    && List.of(-1, leader.id()).contains(answer.currentLeader().leaderId()));
        }
    }

    @Test
    @DisplayName(
            "at a leader that is cut off leaves its long poll, and gets neither a stale end nor OFFSET_OUT_OF_RANGE")
    void deposed() {
        TestNode leader = leaderOfNew("deposed");
        try (RawClient polling = new RawClient(leader.kafkaAddress());
                RawClient ahead = new RawClient(leader.kafkaAddress());
                RawClient asking = new RawClient(leader.kafkaAddress())) {
            assertEquals(List.of(0L), offsets(only(call(polling, fetch("deposed", at(0, 0))))));
            polling.send(fetch("deposed", at(0, 1)).setMaxWaitMs(600_000), BY_NAME);

            leader.isolate();
            ahead.send(fetch("deposed", at(0, 2)), BY_NAME);

            assertEquals(
                    Errors.NOT_LEADER_OR_FOLLOWER.code(),
                    offsetAt(asking, "deposed", -1, 11).errorCode());
            assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(only(ahead.receive(FetchResponseData.class))));
            assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(only(polling.receive(FetchResponseData.class))));
        }
    }

    @Test
    @DisplayName("with Kafka's consumer gets every record once and in order, although its leader is killed")
    void killed() {
        TestNode leader = leaderOfNew("killed");
        append(cluster, "killed", 0, nCopies(9, ONE.get(0)));
        try (KafkaConsumer<String, String> consumer =
                RawFetch.consumer(cluster, "killed", Map.of("fetch.max.bytes", 1))) {
            List<Long> offsets = new ArrayList<>();
            pollUntil(consumer, offsets, 2);

            leader.kill();
            append(cluster, "killed", 0, nCopies(10, ONE.get(0)));

            pollUntil(consumer, offsets, 20);
            assertEquals(LongStream.range(0, 20).boxed().toList(), offsets);
        }
    }

    private static void pollUntil(KafkaConsumer<String, String> consumer, List<Long> offsets, int count) {
        Await.until(count + " records", LIMIT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
            return offsets.size() >= count;
        });
    }
}
