/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import io.quorate.client.AppendResult;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.live.Await;
import io.quorate.live.LiveCluster;
import io.quorate.node.NodeRuntime;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.Partitions;
import io.quorate.node.replication.link.LinkProgress;
import io.quorate.node.replication.link.LinkStep;
import io.quorate.node.replication.link.LinkStep.Piece;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test takes the steps of a link itself. Each record has its offset as its timestamp. */
@Tag("sockets")
@DisplayName("While a link copies a partition,")
@Timeout(300)
class WaitingClientsTest {
    private static final String TOPIC = "linked";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final long FAR = 5_000_000_000L;
    private static final long END = 2 * FAR;
    private static final Duration POLL = Duration.ofMillis(100);

    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final AtomicInteger batchesRead = new AtomicInteger();
    private volatile EventLoop loop;
    private volatile Partitions partitions;
    private QuorateServer server;
    private QuorateClient client;
    private GroupName name;
    private String kafkaAddress;
    private String httpAddress;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        List<Integer> ports = LiveCluster.freePorts(4);
        kafkaAddress = "127.0.0.1:" + ports.get(2);
        httpAddress = "127.0.0.1:" + ports.get(3);
        List<String> settings = List.of(
                "cluster.id=linked",
                "node.id=1",
                "node.join=false",
                "cluster.nodes=1@127.0.0.1:" + ports.get(0),
                "client.listen=127.0.0.1:" + ports.get(1),
                "kafka.listen=" + kafkaAddress,
                "http.listen=" + httpAddress,
                "log.zero_ahead_bytes=0",
                "disk.stall_timeout_ms=1m",
                "data.dir=" + directory);
        server = QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), fatal::set), this::tap);
        assertTrue(server.awaitReady(Await.HANG));
        client = QuorateClient.connect(ClientConfig.of(server.clientAddress()).withRequestTimeout(Await.HANG));
        client.admin().createTopic(TOPIC, 1, 1);
        name = new GroupName(
                client.admin().describeTopic(TOPIC).partitions().get(0).groupId(), TOPIC, 0);
        take(new LinkStep.Follow(1, ""));
    }

    private NodeRuntime.Seams tap(NodeRuntime.Seams real) {
        loop = real.loop();
        return new NodeRuntime.Seams(
                real.loop(),
                real.disk(),
                real.dataDirectory(),
                real.flushExecutor(),
                real.readExecutor(),
                real.backgroundExecutor(),
                real.filesExecutor(),
                real.transport(),
                real.prng(),
                real.observer(),
                real.onFatal(),
                (replica, machine) -> new PartitionLog(replica, machine) {
                    @Override
                    protected StoredBatch visiblePart(StoredBatch appended) {
                        batchesRead.addAndGet(appended.isSkip() ? 0 : 1);
                        return appended;
                    }
                },
                own -> {
                    partitions = own;
                    return own;
                });
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
        assertNull(fatal.get());
    }

    private void take(LinkStep step) {
        Await.until("the step " + step, Await.HANG, () -> {
            CompletableFuture<Result<LinkProgress>> answer = new CompletableFuture<>();
            loop.execute(() -> partitions.link(name, step, answer::complete));
            return answer.join() instanceof Result.Ok;
        });
    }

    /** A hole, a batch with a hole, and a hole up to the end. */
    private void copy() {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        batch.append(FAR, null, new byte[1]);
        batch.leaveHole(2);
        batch.append(FAR + 3, null, new byte[1]);
        StoredBatch stored = new StoredBatch(FAR, FAR + 4, 2, 0, 0, Payload.wrap(batch.build(0, 0, 0)));
        take(new LinkStep.Copy(1, 0, List.of(new Piece(0, END, Optional.of(stored)))));
    }

    private static double total(Map<MetricName, ? extends Metric> metrics, String counter) {
        return metrics.entrySet().stream()
                .filter(metric -> metric.getKey().name().equals(counter))
                .mapToDouble(metric -> (Double) metric.getValue().metricValue())
                .max()
                .orElse(0);
    }

    @Test
    @DisplayName("Kafka's consumer waits beyond the end without a reset, and then passes all holes")
    void kafkaConsumer() {
        Map<String, Object> config = Map.of("bootstrap.servers", kafkaAddress, "auto.offset.reset", "none");
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 7);
            while (total(consumer.metrics(), "fetch-total") < 3) {
                assertTrue(consumer.poll(POLL).isEmpty());
            }

            copy();

            List<Long> offsets = new ArrayList<>();
            while (consumer.position(PARTITION) < END) {
                consumer.poll(POLL).forEach(record -> offsets.add(record.offset()));
            }
            assertEquals(List.of(FAR, FAR + 3), offsets);
            assertEquals(END, consumer.endOffsets(List.of(PARTITION)).get(PARTITION));
            assertEquals(
                    FAR + 3,
                    consumer.offsetsForTimes(Map.of(PARTITION, FAR + 1))
                            .get(PARTITION)
                            .offset());
        }
    }

    @Test
    @DisplayName("Quorate's reader waits beyond the end for longer than its request timeout, and then passes all holes")
    void reader() {
        Duration timeout = Duration.ofSeconds(3);
        ReaderConfig config = ReaderConfig.fromStart()
                .withPosition(ReaderConfig.Position.offset(7))
                .withUntilOffset(END);
        try (QuorateClient impatient = QuorateClient.connect(
                        ClientConfig.of(server.clientAddress()).withRequestTimeout(timeout));
                Reader reader = impatient.reader(TOPIC, 0, config)) {
            assertEquals(List.of(), reader.poll(timeout.multipliedBy(2)));

            copy();

            List<Long> offsets = new ArrayList<>();
            while (!reader.isFinished()) {
                reader.poll(POLL).forEach(record -> offsets.add(record.offset()));
            }
            assertEquals(List.of(FAR, FAR + 3), offsets);
        }
    }

    @ParameterizedTest(name = "{0} offsets")
    @ValueSource(longs = {1_000_000, 1_000_000_000, 1L << 40})
    @DisplayName(
            "HTTP and the command read across the hole of a release, and read backwards only the records next to it:")
    void acrossHole(long hole, @TempDir Path directory) throws Exception {
        int batches = 2_000;
        for (int first = 0; first < batches; first += 100) {
            take(new LinkStep.Copy(
                    1,
                    first,
                    LongStream.range(first, first + 100)
                            .mapToObj(WaitingClientsTest::large)
                            .toList()));
        }
        take(new LinkStep.Release(1, batches + hole));
        try (Producer own = client.producer(TOPIC, ProducerConfig.DEFAULT)) {
            own.send(LogRecord.of(new byte[1])).get();
        }
        List<Long> last = List.of(batches - 2L, batches - 1L, batches + hole);

        assertEquals(last, offsetsAt("partitions/0/records?offset=" + last.get(0)));
        assertEquals(last.subList(2, 3), offsetsAt("partitions/0/records?maxRecords=1&offset=" + (batches + hole / 2)));
        assertEquals(last, offsetsAt("search?offset=" + last.get(0) + "&partitions=0"));
        batchesRead.set(0);
        assertEquals(Lists.reverse(last), offsetsAt("search?backwards=true&limit=3"));
        assertTrue(batchesRead.get() < batches / 4, batchesRead + " batches for the search");
        batchesRead.set(0);
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(), printed, new PrintStream(printed, true, UTF_8), false, false, false);
        CliContext context = new CliContext(terminal, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()), directory);
        assertEquals(0, Main.run(context, "read", TOPIC, "--last", "3", "-o", "json"));
        assertEquals(last, offsetsIn(printed.toString(UTF_8)));
        assertTrue(batchesRead.get() < batches / 4, batchesRead + " batches for the command");
    }

    private static Piece large(long offset) {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        batch.append(offset, null, new byte[40_000]);
        return new Piece(
                0,
                offset + 1,
                Optional.of(new StoredBatch(offset, offset + 1, 1, 0, 0, Payload.wrap(batch.build(0, 0, 0)))));
    }

    private List<Long> offsetsAt(String path) throws Exception {
        URI uri = URI.create("http://" + httpAddress + "/v1/topics/" + TOPIC + "/" + path);
        HttpResponse<String> response =
                HttpClient.newHttpClient().send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return offsetsIn(response.body());
    }

    private static List<Long> offsetsIn(String json) {
        return Pattern.compile("\"offset\":\"?(\\d+)")
                .matcher(json)
                .results()
                .map(found -> Long.parseLong(found.group(1)))
                .toList();
    }

    @Test
    @DisplayName("the producers of both protocols wait, and append once after the release")
    void producers() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", kafkaAddress);
        try (KafkaProducer<byte[], byte[]> kafkas =
                        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
                Producer own = client.producer(TOPIC, ProducerConfig.DEFAULT);
                RawClient raw = new RawClient(kafkaAddress)) {
            CompletableFuture<AppendResult> first = own.send(LogRecord.of(new byte[1]));
            Future<RecordMetadata> second = kafkas.send(new ProducerRecord<>(TOPIC, new byte[1]));
            Await.until("retries", Await.HANG, () -> total(kafkas.metrics(), "record-retry-total") >= 3);
            assertEquals(
                    Errors.NOT_ENOUGH_REPLICAS, Produces.errorOf(Produces.produce(raw, TOPIC, Produces.plain("a"))));
            assertFalse(first.isDone() || second.isDone());

            take(new LinkStep.Release(1, END));

            assertEquals(
                    Set.of(END, END + 1),
                    Set.of(first.get().offset(), second.get().offset()));
        }
    }
}
