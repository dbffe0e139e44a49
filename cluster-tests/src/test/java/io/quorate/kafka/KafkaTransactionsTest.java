/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.Produces.errorOf;
import static io.quorate.kafka.Produces.forged;
import static io.quorate.kafka.Produces.numbered;
import static io.quorate.kafka.Produces.plain;
import static io.quorate.kafka.RawFetch.at;
import static io.quorate.kafka.RawFetch.batches;
import static io.quorate.kafka.RawFetch.offsets;
import static io.quorate.kafka.RawFetch.only;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A transaction of Kafka's protocol")
class KafkaTransactionsTest {
    private static final int CLASSIC_PRODUCE = 11;
    private static final int CLASSIC_END = 4;
    private static final int NEW_PRODUCE = 12;
    private static final int NEW_END = 5;
    private static final int LONG_MILLIS = 600_000;
    private static final byte COMMITTED = 1;

    private static TestCluster cluster;

    private final RawClient client = new RawClient(cluster.kafkaAddress());

    /** Of the topic and of the transactions. */
    private final String name = "t-" + UUID.randomUUID();

    private long producerId;
    private short epoch;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1));
    }

    @BeforeEach
    void createTopic() {
        cluster.createTopic(name, 2);
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @DisplayName("commits and aborts with the Java client, which a successor fences")
    void javaClient() {
        try (KafkaProducer<String, String> first = producer(LONG_MILLIS)) {
            send(first, "kept");
            first.commitTransaction();
            send(first, "aborted");
            first.abortTransaction();
            send(first, "also kept");
            first.commitTransaction();
            send(first, "fenced");

            producer(LONG_MILLIS).close();

            assertThrows(ProducerFencedException.class, first::commitTransaction);
        }
        assertEquals(List.of("kept", "also kept"), readTo(4, "read_committed"));
        assertEquals(List.of("kept", "aborted", "also kept", "fenced"), readTo(4, "read_uncommitted"));
    }

    @Test
    @DisplayName("that has timed out fails the Java client's commit, and the client goes on after an abort")
    void javaClientAfterTimeout() {
        try (KafkaProducer<String, String> producer = producer(2_000)) {
            send(producer, "late");
            Await.until("the transaction has timed out", Await.HANG, () -> endOffset(COMMITTED, -1) == 1);

            assertThrows(KafkaException.class, producer::commitTransaction);
            producer.abortTransaction();
            send(producer, "next");
            producer.abortTransaction();
        }
        assertEquals(List.of(), readTo(2, "read_committed"));
    }

    @Test
    @DisplayName("of the classic protocol is not ended by a late copy of the EndTxn before it")
    void lateEnd() {
        init(LONG_MILLIS);
        try (RawClient old = new RawClient(cluster.kafkaAddress())) {
            assertEquals(Errors.NONE, enlist(old));
            assertEquals(Errors.NONE, produce(0, CLASSIC_PRODUCE));
            // The commit on the old connection is held up, so the producer repeats it on a new one.
            try (RawClient next = new RawClient(cluster.kafkaAddress())) {
                assertEquals(Errors.NONE, end(next, true, CLASSIC_END));
                assertEquals(Errors.NONE, enlist(next));
                assertEquals(Errors.NONE, produce(1, CLASSIC_PRODUCE));

                old.send(endOf(true), CLASSIC_END);

                assertTrue(old.isClosedByNode());
                assertEquals(1, endOffset(COMMITTED, -1));
                assertEquals(Errors.NONE, end(next, false, CLASSIC_END));
            }
        }
        assertEquals(List.of("0"), readTo(2, "read_committed"));
    }

    @Test
    @DisplayName("takes a classic batch only for an announced partition, and no damaged or nameless one")
    void refusedBatches() {
        init(LONG_MILLIS);
        MemoryRecords damaged = batch(0);
        damaged.buffer().put(damaged.sizeInBytes() - 2, (byte) '!');

        assertEquals(Errors.INVALID_TXN_STATE, produce(0, CLASSIC_PRODUCE));
        assertEquals(Errors.CORRUPT_MESSAGE, errorOf(Produces.produce(client, request(damaged), NEW_PRODUCE)));
        assertEquals(Errors.INVALID_RECORD, errorOf(Produces.produce(client, name, batch(0))));
        assertEquals(0, endOffset((byte) 0, -1));
    }

    @Test
    @DisplayName("shares a connection and a partition with batches that are no part of it")
    void mixedBatches() {
        init(LONG_MILLIS);

        client.send(Produces.request(name, plain("before")), NEW_PRODUCE);
        client.send(request(batch(0)), NEW_PRODUCE);
        client.send(Produces.request(name, plain("after")), NEW_PRODUCE);

        for (long offset = 0; offset < 3; offset++) {
            assertEquals(offset, Produces.results(client).get(0).baseOffset());
        }
        assertEquals(Errors.NONE, end(client, false, NEW_END));
        assertEquals(List.of("before", "after"), readTo(3, "read_committed"));
    }

    @Test
    @DisplayName("holds back committed reads and offsets while it is open, and its commit wakes a waiting fetch")
    void holdsBack() {
        Produces.produce(client, name, plain("first"));
        init(LONG_MILLIS);
        assertEquals(Errors.NONE, produce(0, NEW_PRODUCE));

        try (RawClient reader = new RawClient(cluster.kafkaAddress())) {
            PartitionData all = only(RawFetch.call(reader, RawFetch.fetch(name, at(0, 0))));
            assertEquals(List.of(0L, 1L), offsets(all));
            assertEquals(List.of(1L, 2L), List.of(all.lastStableOffset(), all.highWatermark()));
            assertEquals(List.of(0L), offsets(only(RawFetch.call(reader, committedFrom(0)))));
            assertEquals(List.of(), offsets(only(RawFetch.call(reader, committedFrom(2)))), "beyond the stable offset");
            assertEquals(List.of(1L, 2L), List.of(endOffset(COMMITTED, -1), endOffset((byte) 0, -1)));
            assertEquals(List.of(-1L, 1L), List.of(endOffset(COMMITTED, 2_000), endOffset((byte) 0, 2_000)));
            reader.send(committedFrom(1).setMaxWaitMs(LONG_MILLIS), RawFetch.BY_NAME);

            assertEquals(Errors.NONE, end(client, true, NEW_END));

            assertEquals(List.of(1L), offsets(only(reader.receive(FetchResponseData.class))));
        }
    }

    @Test
    @DisplayName("that is aborted at the end of a log wakes a waiting fetch with one marker at its last offset")
    void filler() {
        init(LONG_MILLIS);
        assertEquals(Errors.NONE, produce(0, NEW_PRODUCE));
        assertEquals(Errors.NONE, produce(1, NEW_PRODUCE));
        int generation = batches(only(RawFetch.call(client, RawFetch.fetch(name, at(0, 0)))))
                .get(0)
                .partitionLeaderEpoch();

        try (RawClient reader = new RawClient(cluster.kafkaAddress())) {
            reader.send(committedFrom(0).setMaxWaitMs(LONG_MILLIS), RawFetch.BY_NAME);
            assertEquals(Errors.NONE, end(client, false, NEW_END));

            PartitionData answer = only(reader.receive(FetchResponseData.class));
            RecordBatch filler = batches(answer).get(0);
            assertEquals(List.of(1L), offsets(answer));
            assertTrue(filler.isControlBatch());
            assertEquals(
                    ControlRecordType.COMMIT,
                    EndTransactionMarker.deserialize(filler.iterator().next()).controlType());
            assertEquals(generation, filler.partitionLeaderEpoch());
            assertEquals(2, answer.lastStableOffset());
            assertEquals(List.of(), offsets(only(RawFetch.call(reader, committedFrom(2)))));
        }
    }

    @Test
    @DisplayName("tells the client of a fetch session that only the stable offset has moved")
    void session() {
        init(LONG_MILLIS);
        assertEquals(Errors.NONE, produce(0, NEW_PRODUCE));
        FetchResponseData full =
                RawFetch.call(client, RawFetch.fetch(name, at(0, 1)).setSessionEpoch(0));
        assertEquals(0, only(full).lastStableOffset());

        assertEquals(Errors.NONE, end(client, true, NEW_END));

        FetchRequestData next =
                new FetchRequestData().setSessionId(full.sessionId()).setSessionEpoch(1);
        assertEquals(1, only(RawFetch.call(client, next)).lastStableOffset());
    }

    @Test
    @DisplayName("is found by Kafka's admin client, whose abort in one partition ends it in all")
    void tools() throws Exception {
        TopicPartition first = new TopicPartition(name, 0);
        TopicPartition second = new TopicPartition(name, 1);
        try (KafkaProducer<String, String> producer = producer(LONG_MILLIS);
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaAddress()))) {
            send(producer, "open");

            ProducerState found = admin.describeProducers(List.of(second))
                    .partitionResult(second)
                    .get()
                    .activeProducers()
                    .get(0);
            ListTransactionsOptions open = new ListTransactionsOptions()
                    .filterProducerIds(List.of(found.producerId()))
                    .filterStates(List.of(TransactionState.ONGOING));
            assertEquals(OptionalLong.of(0), found.currentTransactionStartOffset());
            assertEquals(
                    List.of(new TransactionListing(name, found.producerId(), TransactionState.ONGOING)),
                    List.copyOf(admin.listTransactions(open).all().get()));
            assertEquals(
                    Set.of(first, second),
                    admin.describeTransactions(List.of(name))
                            .description(name)
                            .get()
                            .topicPartitions());
            WriteTxnMarkersRequestData commit =
                    ApiRights.abortMarker(name, found.producerId(), (short) found.producerEpoch());
            commit.markers().get(0).setTransactionResult(true);
            assertTrue(client.call(commit, 1, ApiMessage.class)
                    .toString()
                    .contains("errorCode=" + Errors.INVALID_REQUEST.code()));

            admin.abortTransaction(
                            new AbortTransactionSpec(second, found.producerId(), (short) found.producerEpoch(), 0))
                    .all()
                    .get();

            assertEquals(List.of(), readTo(1, "read_committed"));
            assertEquals(
                    List.of(), List.copyOf(admin.listTransactions(open).all().get()));
            assertThrows(KafkaException.class, producer::commitTransaction);
            producer.abortTransaction();
            send(producer, "next");
            producer.commitTransaction();
        }
        assertEquals(List.of("next"), readTo(2, "read_committed"));
    }

    private KafkaProducer<String, String> producer(int timeoutMillis) {
        KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers", cluster.kafkaAddress(),
                        "transactional.id", name,
                        "transaction.timeout.ms", timeoutMillis),
                new StringSerializer(),
                new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /** Begins a transaction with this value in both partitions. */
    private void send(KafkaProducer<String, String> producer, String value) {
        producer.beginTransaction();
        for (int partition = 0; partition < 2; partition++) {
            var _ = producer.send(new ProducerRecord<>(name, partition, null, value));
        }
        producer.flush();
    }

    /** The values that Kafka's consumer reads in partition 0, until it has this position. */
    private List<String> readTo(long position, String isolation) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                RawFetch.consumer(cluster, name, Map.of("isolation.level", isolation))) {
            Await.until("the consumer is at " + position, Await.HANG, () -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
                return consumer.position(new TopicPartition(name, 0)) == position;
            });
        }
        return values;
    }

    private void init(int timeoutMillis) {
        InitProducerIdRequestData request =
                new InitProducerIdRequestData().setTransactionalId(name).setTransactionTimeoutMs(timeoutMillis);
        InitProducerIdResponseData given = client.call(request, 5, InitProducerIdResponseData.class);
        assertEquals(Errors.NONE, Errors.forCode(given.errorCode()));
        producerId = given.producerId();
        epoch = given.producerEpoch();
    }

    private Errors enlist(RawClient connection) {
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(name)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic().setName(name).setPartitions(List.of(0)));
        return Errors.forCode(connection
                .call(request, 3, AddPartitionsToTxnResponseData.class)
                .resultsByTopicV3AndBelow()
                .find(name)
                .resultsByPartition()
                .find(0)
                .partitionErrorCode());
    }

    /** One record, with its sequence as the value and the timestamp 2,000. */
    private MemoryRecords batch(int sequence) {
        return forged(
                numbered(producerId, epoch, sequence, Integer.toString(sequence)),
                bytes -> bytes.put(22, (byte) 0x10).putLong(27, 2_000).putLong(35, 2_000));
    }

    private ProduceRequestData request(MemoryRecords batch) {
        return Produces.request(name, batch).setTransactionalId(name);
    }

    private Errors produce(int sequence, int version) {
        return errorOf(Produces.produce(client, request(batch(sequence)), version));
    }

    private EndTxnRequestData endOf(boolean commit) {
        return new EndTxnRequestData()
                .setTransactionalId(name)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commit);
    }

    private Errors end(RawClient connection, boolean commit, int version) {
        return Errors.forCode(connection
                .call(endOf(commit), version, EndTxnResponseData.class)
                .errorCode());
    }

    private FetchRequestData committedFrom(long offset) {
        return RawFetch.fetch(name, at(0, offset)).setIsolationLevel(COMMITTED);
    }

    private long endOffset(byte isolation, long timestamp) {
        return client.call(
                        RawFetch.listOffsets(name, new ListOffsetsPartition().setTimestamp(timestamp))
                                .setIsolationLevel(isolation),
                        7,
                        ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .offset();
    }
}
