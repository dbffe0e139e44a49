/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.RawFetch.BY_NAME;
import static io.quorate.kafka.RawFetch.NEWEST;
import static io.quorate.kafka.RawFetch.append;
import static io.quorate.kafka.RawFetch.at;
import static io.quorate.kafka.RawFetch.batch;
import static io.quorate.kafka.RawFetch.batches;
import static io.quorate.kafka.RawFetch.call;
import static io.quorate.kafka.RawFetch.error;
import static io.quorate.kafka.RawFetch.fetch;
import static io.quorate.kafka.RawFetch.offsetAt;
import static io.quorate.kafka.RawFetch.offsets;
import static io.quorate.kafka.RawFetch.only;
import static io.quorate.kafka.RawFetch.partitions;
import static io.quorate.kafka.RawFetch.records;
import static io.quorate.kafka.RawFetch.withIds;
import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.TopicOptions;
import io.quorate.logstore.LostEntry;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.wire.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("Fetch")
class FetchTest {
    /** Longer than a client of these tests waits, so a response proves that something else has ended the wait. */
    private static final int FOR_EVER_MILLIS = 600_000;

    private static final byte[] ONE = batch(1_000, 1);

    private static TestCluster cluster;

    private final RawClient client = new RawClient(cluster.kafkaAddress());

    @BeforeAll
    static void start() {
        // Most records come from the disk, and the newest from memory.
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1).withSetting("raft.tail_bytes", "2KiB"));
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void fill(String topic, int partitions, List<byte[]> batches) {
        cluster.createTopic(topic, partitions);
        for (int partition = 0; partition < partitions; partition++) {
            append(cluster, topic, partition, batches);
        }
    }

    @Test
    @DisplayName("returns whole batches, marks and errors in every version and isolation level")
    void everyVersion() {
        fill("versions", 1, List.of(batch(10, 1, 2, 3), batch(10, 4, 5)));
        long generation = cluster.client()
                .admin()
                .describeTopic("versions")
                .partitions()
                .get(0)
                .generation();

        for (int version : client.versionsOf(ApiMessageType.FETCH)) {
            FetchRequestData request = withIds(client, fetch("versions", at(0, 1), at(7, 0)))
                    .setIsolationLevel((byte) (version % 2))
                    .setSessionEpoch(0);

            List<PartitionData> answers = partitions(client.call(request, version, FetchResponseData.class));

            PartitionData found = answers.get(0);
            assertEquals(List.of(0L, 1L, 2L, 3L, 4L), offsets(found), "version " + version);
            assertEquals(List.of(5L, 5L), List.of(found.highWatermark(), found.lastStableOffset()));
            assertEquals(version < 5 ? -1 : 0, found.logStartOffset());
            assertEquals(generation, batches(found).get(1).partitionLeaderEpoch());
            assertEquals(Errors.UNKNOWN_TOPIC_OR_PARTITION, error(answers.get(1)));
        }
    }

    @Test
    @DisplayName("keeps both byte limits, and exceeds them only for the first batch of a response")
    void limits() {
        fill("limits", 2, nCopies(5, ONE));
        int two = 2 * ONE.length + 1;

        assertEquals(
                List.of(2, 2),
                counts(fetch("limits", at(0, 0).setPartitionMaxBytes(two), at(1, 0).setPartitionMaxBytes(two))));
        assertEquals(List.of(2, 0), counts(fetch("limits", at(0, 0), at(1, 0)).setMaxBytes(two)));
        assertEquals(List.of(1, 0), counts(fetch("limits", at(1, 0), at(0, 0)).setMaxBytes(0)));
        assertEquals(
                List.of(1, 0),
                counts(fetch("limits", at(0, 0).setPartitionMaxBytes(0), at(1, 0).setPartitionMaxBytes(9))));
        assertEquals(List.of(0, 1), counts(fetch("limits", at(0, 5), at(1, 2).setPartitionMaxBytes(9))));
    }

    private List<Integer> counts(FetchRequestData request) {
        return partitions(call(client, request)).stream()
                .map(partition -> batches(partition).size())
                .toList();
    }

    @Test
    @DisplayName("goes on at the offset of each request: the next one, the same, an earlier and a later one")
    void seeks() {
        fill("seeks", 1, nCopies(9, ONE));

        for (long offset : new long[] {0, 1, 2, 2, 0, 7, 8, 3}) {
            assertEquals(
                    List.of(offset),
                    offsets(only(call(client, fetch("seeks", at(0, offset)).setMaxBytes(1)))));
        }
    }

    @Test
    @DisplayName("waits for min_bytes, and answers as soon as they are there")
    void minBytes() {
        fill("poll", 1, List.of(ONE));
        client.send(fetch("poll", at(0, 0)).setMinBytes(3 * ONE.length).setMaxWaitMs(FOR_EVER_MILLIS), BY_NAME);

        append(cluster, "poll", 0, nCopies(2, ONE));

        assertEquals(List.of(0L, 1L, 2L), offsets(only(client.receive(FetchResponseData.class))));
    }

    @Test
    @DisplayName("answers with fewer than min_bytes after max_wait_ms")
    void maxWait() {
        fill("patient", 1, List.of(ONE));
        long startNanos = System.nanoTime();

        FetchResponseData response =
                call(client, fetch("patient", at(0, 0)).setMinBytes(1 << 20).setMaxWaitMs(150));

        assertTrue(System.nanoTime() - startNanos >= Duration.ofMillis(150).toNanos());
        assertEquals(List.of(0L), offsets(only(response)));
    }

    @Test
    @DisplayName("in a session names only the partitions with news, until the client forgets them")
    void session() {
        fill("session", 3, List.of());
        FetchResponseData full =
                call(client, fetch("session", at(0, 0), at(1, 0), at(2, 0)).setSessionEpoch(0));
        assertEquals(3, partitions(full).size());
        FetchRequestData unchanged = new FetchRequestData().setSessionId(full.sessionId());
        assertEquals(List.of(), partitions(call(client, unchanged.setSessionEpoch(1))));

        append(cluster, "session", 1, List.of(ONE));
        append(cluster, "session", 2, List.of(ONE));
        unchanged
                .forgottenTopicsData()
                .add(new FetchRequestData.ForgottenTopic().setTopic("session").setPartitions(List.of(2)));

        PartitionData news = only(call(client, unchanged.setSessionEpoch(2)));
        assertEquals(1, news.partitionIndex());
        assertEquals(List.of(0L), offsets(news));
        assertEquals(
                List.of(0L), offsets(only(call(client, unchanged.setSessionEpoch(3)))), "the offset has not moved");
    }

    @Test
    @DisplayName("refuses a session of another connection, a wrong epoch, and a change to topic ids")
    void wrongSession() {
        fill("wrong", 1, List.of());
        FetchRequestData full = fetch("wrong", at(0, 0)).setSessionEpoch(0);
        FetchRequestData next = new FetchRequestData()
                .setSessionId(call(client, full).sessionId())
                .setSessionEpoch(1);

        try (RawClient other = new RawClient(cluster.kafkaAddress())) {
            assertEquals(
                    Errors.FETCH_SESSION_ID_NOT_FOUND.code(), call(other, next).errorCode());
        }
        assertEquals(
                Errors.INVALID_FETCH_SESSION_EPOCH.code(),
                call(client, next.setSessionEpoch(5)).errorCode());
        next.setSessionId(call(client, full).sessionId()).setSessionEpoch(1);
        assertEquals(
                Errors.FETCH_SESSION_TOPIC_ID_ERROR.code(),
                client.call(next, NEWEST, FetchResponseData.class).errorCode());
    }

    @Test
    @DisplayName("in a session lets the partitions take turns when a response has room for one")
    void fairness() {
        fill("fair", 3, nCopies(3, ONE));
        FetchRequestData request = fetch("fair", at(0, 0), at(1, 0), at(2, 0)).setSessionEpoch(0);
        List<String> served = new ArrayList<>();

        for (int epoch = 1; epoch <= 6; epoch++) {
            FetchResponseData response = call(client, request.setMaxBytes(ONE.length));
            PartitionData first = partitions(response).stream()
                    .filter(partition -> !offsets(partition).isEmpty())
                    .findFirst()
                    .orElseThrow();
            served.add(first.partitionIndex() + "@" + offsets(first));
            request = fetch("fair", at(first.partitionIndex(), offsets(first).get(0) + 1))
                    .setSessionId(response.sessionId())
                    .setSessionEpoch(epoch);
        }

        assertEquals(List.of("0@[0]", "1@[0]", "2@[0]", "0@[1]", "1@[1]", "2@[1]"), served);
    }

    @Test
    @DisplayName("says OFFSET_OUT_OF_RANGE beyond the end, and for trimmed records that it has read ahead")
    void outOfRange() {
        fill("range", 1, nCopies(4, ONE));
        assertEquals(
                List.of(0L), offsets(only(call(client, fetch("range", at(0, 0)).setMaxBytes(1)))));

        cluster.client().admin().trim("range", 0, 3);

        for (long offset : new long[] {1, 5, -1}) {
            FetchRequestData request =
                    fetch("range", at(0, offset)).setMaxBytes(1).setMaxWaitMs(FOR_EVER_MILLIS);
            assertEquals(Errors.OFFSET_OUT_OF_RANGE, error(only(call(client, request))), "offset " + offset);
        }
        assertEquals(3, only(call(client, fetch("range", at(0, 3)))).logStartOffset());
    }

    @Test
    @DisplayName("serves an older leader epoch, and refuses a newer one")
    void epochs() {
        fill("epochs", 1, List.of(ONE, ONE));

        assertEquals(
                List.of(0L),
                offsets(only(call(
                        client,
                        fetch("epochs", at(0, 0).setCurrentLeaderEpoch(0)).setMaxBytes(1)))));
        assertEquals(
                Errors.UNKNOWN_LEADER_EPOCH,
                error(only(call(client, fetch("epochs", at(0, 1).setCurrentLeaderEpoch(99))))));
    }

    @Test
    @DisplayName("ends a long poll when the topic is deleted, and never reads its successor by the old id")
    void deleted() {
        fill("gone", 1, List.of(ONE));
        FetchRequestData request = withIds(client, fetch("gone", at(0, 1))).setMaxWaitMs(FOR_EVER_MILLIS);
        client.send(request, NEWEST);

        cluster.client().admin().deleteTopic("gone");
        assertEquals(Errors.UNKNOWN_TOPIC_ID, error(only(client.receive(FetchResponseData.class))));

        fill("gone", 1, List.of(ONE, ONE));
        assertEquals(Errors.UNKNOWN_TOPIC_ID, error(only(client.call(request, NEWEST, FetchResponseData.class))));
    }

    @Test
    @DisplayName("calls a topic unknown whose name is missing, invalid or internal")
    void unknown() {
        for (String topic : List.of("missing", "no spaces", "", "@groups")) {
            assertEquals(Errors.UNKNOWN_TOPIC_OR_PARTITION, error(only(call(client, fetch(topic, at(0, 0))))), topic);
        }
    }

    @Test
    @DisplayName("gives each lost offset as a record with the header quorate.lost, and goes on behind them")
    void lossMarker() {
        int lost = 50_000;
        LostEntry entry = new LostEntry(new EntryId(1, 2), EntryType.RECORDS, 1, lost, 1_000);
        fill("lost", 1, List.of(ONE, LossMarker.inPlaceOf(entry).payload().toByteArray(), ONE));

        List<Record> all = new ArrayList<>();
        while (all.size() < lost + 2) {
            List<Record> more = records(only(call(client, fetch("lost", at(0, all.size())))));
            assertEquals(all.size(), more.get(0).offset());
            all.addAll(more);
        }

        assertEquals(
                LongStream.range(0, lost + 2).boxed().toList(),
                all.stream().map(Record::offset).toList());
        assertEquals(
                lost,
                all.stream()
                        .filter(record -> record.headers().length == 1
                                && record.headers()[0].key().equals("quorate.lost"))
                        .count());
    }

    @Test
    @DisplayName(
            "gives the records before a malformed one of version 1, then CORRUPT_MESSAGE, and those after its batch")
    void malformed() {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        builder.append(1, null, new byte[0]);
        builder.append(1, null, new byte[0]);
        ByteBuffer broken = ByteBuffer.wrap(builder.build(0, 0, 0));
        // The last byte is the number of headers. The checksum at byte 8 covers all that follows it.
        broken.put(broken.limit() - 1, (byte) 5);
        CRC32C crc = new CRC32C();
        crc.update(broken.duplicate().position(12));
        fill("malformed", 1, List.of(broken.putInt(8, (int) crc.getValue()).array(), ONE));

        assertEquals(List.of(0L), offsets(only(call(client, fetch("malformed", at(0, 0))))));
        assertEquals(Errors.CORRUPT_MESSAGE, error(only(call(client, fetch("malformed", at(0, 1))))));
        assertEquals(List.of(2L), offsets(only(call(client, fetch("malformed", at(0, 2))))));
    }

    @Test
    @DisplayName("with LogAppendTime shows the time of the append, by which ListOffsets then searches")
    void logAppendTime() {
        cluster.client()
                .admin()
                .createTopic("stamped", 1, 1, TopicOptions.NONE.withSetting("message.timestamp.type", "LogAppendTime"));
        long beforeMillis = System.currentTimeMillis() - 1_000;
        append(cluster, "stamped", 0, List.of(batch(10, 5, 7)));

        RecordBatch stamped =
                batches(only(call(client, fetch("stamped", at(0, 0))))).get(0);

        long millis = stamped.maxTimestamp();
        assertEquals(TimestampType.LOG_APPEND_TIME, stamped.timestampType());
        assertTrue(millis >= beforeMillis && millis <= System.currentTimeMillis() + 1_000, "time " + millis);
        stamped.forEach(record -> assertEquals(millis, record.timestamp()));
        for (long asked : new long[] {6, millis, -3}) {
            ListOffsetsPartitionResponse found = offsetAt(client, "stamped", asked, 11);
            assertEquals(List.of(0L, millis), List.of(found.offset(), found.timestamp()));
        }
        assertEquals(-1, offsetAt(client, "stamped", millis + 1, 11).offset());
    }
}
