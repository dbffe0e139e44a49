/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.kafka.clients.SlowTicks;
import io.quorate.live.LiveCluster;
import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka-apps")
@DisplayName("When a leader, the coordinator and the application are killed within transactions")
class ExactlyOnceTest {
    private static final int PARTITIONS = 3;

    /** A new worker of Connect gets its tasks as soon as the session of the killed one has ended. */
    private static final String QUICK_TAKEOVER = """
            heartbeat.interval.ms=3000
            scheduled.rebalance.max.delay.ms=0
            """;

    @AutoClose
    private static final TestCluster CLUSTER = TestCluster.start(SlowTicks.THREE_NODES_FOR_FAULTS);

    @AutoClose
    private final KafkaProducer<String, String> producer = new JavaClients(CLUSTER.kafkaAddress()).producer(Map.of());

    @TempDir
    private Path directory;

    @BeforeEach
    void startKilledNode() {
        CLUSTER.restore();
    }

    @Test
    @DisplayName("Streams with exactly_once_v2 has one output for each input, and its state store counts each once")
    void streams() throws Exception {
        try (ExactlyOnceRun run = new ExactlyOnceRun(CLUSTER, directory, "streams-out", PARTITIONS)) {
            run.copyThroughKills(program("kafka-streams", "CountByKey", run), topic("streams-in"));

            Map<String, Integer> counts = new HashMap<>();
            for (ConsumerRecord<String, String> record : run.committedRecords()) {
                int count = Integer.parseInt(
                        record.value().substring(0, record.value().indexOf(' ')));
                assertEquals(counts.merge(record.key(), 1, Integer::sum), count, record::toString);
            }
        }
    }

    @Test
    @DisplayName("a source of Connect with exactly.once.source.support writes each line of its file once")
    void connect() throws Exception {
        Path lines = Files.createFile(directory.resolve("lines"));
        Map<String, String> connector = Map.of(
                "connector.class", "FileStreamSource",
                "file", lines.toString(),
                "topic", "connect-out",
                "exactly.once.support", "required",
                // A new worker would wait for the time-out of a transaction that is open in its own topic of offsets.
                "offsets.storage.topic", "file-offsets");
        try (ExactlyOnceRun run = new ExactlyOnceRun(CLUSTER, directory, "connect-out", 1)) {
            String settings =
                    "exactly.once.source.support=enabled\n" + QUICK_TAKEOVER + run.producerSettings("producer.");
            AtomicBoolean created = new AtomicBoolean();
            run.copyThroughKills(
                    () -> {
                        ConnectWorker worker = new ConnectWorker(CLUSTER.kafkaAddress(), directory, settings);
                        if (!created.getAndSet(true)) {
                            create(worker, connector);
                        }
                        return worker.process;
                    },
                    values -> Files.write(lines, values, StandardOpenOption.APPEND));
        }
    }

    private static void create(ConnectWorker worker, Map<String, String> connector) throws Exception {
        try {
            worker.create("file", connector);
        } catch (Exception | AssertionError failure) {
            worker.close();
            throw failure;
        }
    }

    @Test
    @DisplayName("MirrorMaker 2 with exactly.once.source.support copies each record once")
    void mirrorMaker() throws Exception {
        try (ExactlyOnceRun run = new ExactlyOnceRun(CLUSTER, directory, "source.mirrored", PARTITIONS)) {
            String settings = """
                    clusters = source, target
                    source.bootstrap.servers = %1$s
                    target.bootstrap.servers = %1$s
                    source->target.enabled = true
                    topics = mirrored
                    target.exactly.once.source.support = enabled
                    dedicated.mode.enable.internal.rest = true
                    listeners = http://127.0.0.1:%2$d
                    source.consumer.isolation.level = read_committed
                    # A new process would wait for the time-out of a transaction that is open in its own topic of offsets.
                    source->target.offsets.storage.topic = mirror-offsets
                    # These lines only save time.
                    emit.heartbeats.enabled = false
                    emit.checkpoints.enabled = false
                    sync.topic.acls.enabled = false
                    plugin.discovery = service_load
                    target.plugin.discovery = service_load
                    offset.storage.partitions = 1
                    status.storage.partitions = 1
                    source.consumer.enable.metrics.push = false
                    target.enable.metrics.push = false
                    """.formatted(
                            CLUSTER.kafkaAddress(), LiveCluster.freePorts(1).get(0))
                    + QUICK_TAKEOVER.replaceAll("(?m)^", "target.")
                    + run.producerSettings("target.producer.");
            List<String> command =
                    new ArrayList<>(Programs.java("kafka-connect", "org.apache.kafka.connect.mirror.MirrorMaker"));
            command.add(Files.writeString(directory.resolve("mm2.properties"), settings)
                    .toString());
            run.copyThroughKills(() -> Driver.inProcess(command), topic("mirrored"));
        }
    }

    @Test
    @DisplayName(
            "Flink's sink with EXACTLY_ONCE writes each record once, and no commit of its restored checkpoint is refused")
    void flink() throws Exception {
        try (ExactlyOnceRun run = new ExactlyOnceRun(CLUSTER, directory, "flink-out", PARTITIONS)) {
            String log = run.copyThroughKills(program("flink", "CopyingJob", run), topic("flink-in"));

            // Flink goes on after a refused commit, and only logs that records may be lost.
            assertFalse(log.lines().anyMatch(line -> line.matches(".* ERROR \\S*KafkaCommitter .*")), log);
        }
    }

    @Test
    @DisplayName("a transactional listener of Spring has one output for each input")
    void spring() throws Exception {
        try (ExactlyOnceRun run = new ExactlyOnceRun(CLUSTER, directory, "spring-out", PARTITIONS)) {
            run.copyThroughKills(program("spring-kafka", "CopyingListener", run), topic("spring-in"));
        }
    }

    /** Creates a topic for the input. */
    private ExactlyOnceRun.Input topic(String name) {
        CLUSTER.createTopic(name, PARTITIONS);
        return values -> {
            values.forEach(value -> producer.send(new ProducerRecord<>(name, ExactlyOnceRun.keyOf(value), value)));
            producer.flush();
        };
    }

    /** Each start of the program finds the state of the one before. */
    private Callable<Driver> program(String program, String mainClass, ExactlyOnceRun run) throws IOException {
        List<String> command = new ArrayList<>(Programs.compile(program, mainClass, directory.resolve("classes")));
        command.add(CLUSTER.kafkaAddress());
        command.add(Files.writeString(directory.resolve("producer.properties"), run.producerSettings(""))
                .toString());
        command.add(Files.createDirectory(directory.resolve("state")).toString());
        return () -> Driver.inProcess(command);
    }
}
