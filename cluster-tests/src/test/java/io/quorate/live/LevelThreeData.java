/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.Admin;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicOptions;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.client.security.NamespaceAdmin;
import io.quorate.client.security.NamespaceAdmin.Limit;
import io.quorate.client.security.NamespaceChange;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.v1.GetStatusRequest;
import io.quorate.v1.InspectionServiceGrpc;
import io.quorate.v1.InspectionServiceGrpc.InspectionServiceBlockingStub;
import io.quorate.v1.ListPartitionSummariesRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Predicate;

/** The data that feature level 3 adds: a namespace with a compacted topic, a tiered one, and transactions. Needs an archive. */
final class LevelThreeData {
    private static final String PREFIX = "shop.";
    private static final String COMPACTED = PREFIX + "menu";
    private static final String TIERED = PREFIX + "sales";
    private static final String PLAIN = PREFIX + "payments";
    private static final String WRITER = PREFIX + "till";
    private static final List<String> SWEPT = List.of("1=4", "2=5");

    private final LiveCluster cluster;
    private final QuorateClient client;

    LevelThreeData(LiveCluster cluster, QuorateClient client) {
        this.cluster = cluster;
        this.client = client;
    }

    void write() {
        client.namespaces()
                .create(PREFIX, NamespaceChange.NONE.withLimit(Limit.GROUPS, 5).withLimit(Limit.TRANSACTIONAL_IDS, 7));
        create(COMPACTED, Map.of("cleanup.policy", "compact", "compaction", "on", "max.compaction.lag.ms", "1"));
        create(TIERED, Map.of("remote.storage.enable", "true", "local.retention.ms", "0", "segment.ms", "1000"));
        create(PLAIN, Map.of());
        try (PartitionWriter writer = client.writer(COMPACTED, 0, ProducerConfig.DEFAULT)) {
            writer.append(List.of(recordOf("tea", "3"), recordOf("cake", "4"), recordOf("tea", "5")))
                    .join();
        }
        try (TransactionalProducer producer = client.transactionalProducer(WRITER)) {
            transact(producer, "first", () -> {});
            assertThrows(
                    CancellationException.class,
                    () -> transact(producer, "aborted", () -> {
                        throw new CancellationException();
                    }));
            transact(producer, "second", () -> {});
        }
    }

    /** Waits until the records are in packs, and the archive has everything that the cluster has acknowledged. */
    void awaitArchived() {
        Await.until(
                COMPACTED + " is compacted", Await.HANG, () -> read(COMPACTED).equals(SWEPT));
        var tiered = ListPartitionSummariesRequest.newBuilder().setTopic(TIERED).build();
        await(
                "only the archive has " + TIERED,
                node -> node.listPartitionSummaries(tiered)
                                .getPartitions(0)
                                .getTier()
                                .getFirstLocalOffset()
                        >= 3);
        long now = System.currentTimeMillis();
        await(
                "there is a new receipt",
                node -> node.getStatus(GetStatusRequest.getDefaultInstance())
                                .getStatus()
                                .getArchive()
                                .getUntilMs()
                        > now);
    }

    /** Also commits one more transaction under the stored id, which must follow a hole only after a restore. */
    void assertIsWhole(boolean isRestored) {
        NamespaceAdmin.NamespaceInfo namespace = client.namespaces().describe(PREFIX);
        assertEquals(3, namespace.topics());
        assertEquals(Map.of(Limit.GROUPS, 5L, Limit.TRANSACTIONAL_IDS, 7L), namespace.limits());
        assertEquals(SWEPT, read(COMPACTED));
        assertEquals(
                "5",
                new String(
                        client.values(COMPACTED)
                                .get("tea".getBytes(UTF_8))
                                .value()
                                .orElseThrow(),
                        UTF_8));
        try (TransactionalProducer producer = client.transactionalProducer(WRITER)) {
            transact(producer, "third", () -> {});
        }
        for (String topic : List.of(TIERED, PLAIN)) {
            List<Admin.TailInfo.Hole> holes = client.admin().tail(topic, 0).largeHoles();
            assertEquals(
                    isRestored ? List.of(3L) : List.of(),
                    holes.stream().map(Admin.TailInfo.Hole::fromOffset).toList(),
                    topic);
            long next = isRestored ? holes.getFirst().toOffset() : 3;
            assertEquals(List.of("0=first", "2=second", next + "=third"), read(topic), topic);
        }
    }

    private void create(String topic, Map<String, String> settings) {
        client.admin().createTopic(topic, 1, 3, TopicOptions.NONE.withSettings(settings));
    }

    private static void transact(TransactionalProducer producer, String value, Runnable beforeCommit) {
        producer.transact(transaction -> {
            transaction.send(TIERED, recordOf("key", value)).join();
            transaction.send(PLAIN, recordOf("key", value)).join();
            beforeCommit.run();
        });
    }

    private static LogRecord recordOf(String key, String value) {
        return LogRecord.of(key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private List<String> read(String topic) {
        List<String> records = new ArrayList<>();
        try (Reader reader = client.reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(10))
                        .forEach(record -> records.add(record.offset() + "=" + new String(record.value(), UTF_8)));
            }
        }
        return records;
    }

    private void await(String what, Predicate<InspectionServiceBlockingStub> condition) {
        String address = cluster.node(1).clientAddress();
        try (DirectChannels channels = new DirectChannels(ClientConfig.of(address))) {
            var node = InspectionServiceGrpc.newBlockingStub(channels.to(address));
            Await.slowly(what, Await.HANG, () -> condition.test(node));
        }
    }
}
