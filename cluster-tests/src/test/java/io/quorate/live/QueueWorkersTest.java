/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static io.quorate.live.QueueWorkers.QUEUE;
import static io.quorate.live.QueueWorkers.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.grpc.ManagedChannel;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicReader;
import io.quorate.client.queue.Worker;
import io.quorate.client.queue.WorkerConfig;
import io.quorate.live.JobHistory.Event;
import io.quorate.live.JobHistory.Kind;
import io.quorate.live.QueueWorkers.Protocol;
import io.quorate.v1.GetQueueStatusRequest;
import io.quorate.v1.InspectionServiceGrpc;
import io.quorate.v1.QueueCounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code -Dqueue.rounds=N} repeats the faults. */
@Tag("kafka-clients")
@DisplayName("A queue on three processes")
@Timeout(900)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class QueueWorkersTest {
    private static final Logger LOG = LoggerFactory.getLogger(QueueWorkersTest.class);
    private static final int PARTITIONS = 3;
    private static final int BURST = 30;
    private static final List<String> HTTP = addresses();
    private static final List<String> KAFKA = addresses();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    private static LiveCluster cluster;
    private static QuorateClient client;
    /** Nodes start sooner with gRPC alone. */
    private static boolean allProtocols = true;

    private final List<QuorateProcess> workers = new ArrayList<>();
    private final Path historyFile = directory.resolve("history");
    private final Path hold = directory.resolve("hold");
    private final Path workersLog = directory.resolve("workers.log");
    private List<Producer> producers = List.of();
    private IntSupplier deliveries = () -> history().since(0, Kind.GETS).size();
    private int jobs;

    private static List<String> addresses() {
        return LiveCluster.freePorts(3).stream()
                .map(port -> "127.0.0.1:" + port)
                .toList();
    }

    @BeforeAll
    static void start() {
        cluster = LiveCluster.start(
                directory,
                3,
                node -> {
                    Map<String, String> settings = new HashMap<>(LiveCluster.SLOW_TICKS);
                    if (allProtocols) {
                        settings.put("QUORATE_HTTP_LISTEN", HTTP.get(node - 1));
                        settings.put("QUORATE_KAFKA_LISTEN", KAFKA.get(node - 1));
                    }
                    return settings;
                },
                QuorateProcess.usualLauncher());
        client = cluster.connect();
    }

    @AfterEach
    void killWorkers() {
        workers.forEach(QuorateProcess::kill);
    }

    @AfterAll
    static void stop() {
        try {
            client.close();
        } finally {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    @DisplayName(
            "loses no job, and repeats no confirmed one, while nodes and 50 workers of all protocols are frozen and killed")
    void faults() throws IOException {
        create(
                QUEUE,
                TOPIC,
                "--dead-letters dead --lock 5s --backoff 10ms --set share.session.timeout.ms=15000 --set share.heartbeat.interval.ms=2000");
        Files.createFile(historyFile);
        QueueWorkers survivors = new QueueWorkers(arguments(0, directory.resolve("never")));
        QueueCounts counts;

        try (survivors) {
            for (int round = 1; round <= Integer.getInteger("queue.rounds", 1); round++) {
                freezeAndKill(startWorkers(round * QueueWorkers.WORKERS));
            }
            counts = awaitFinished(QUEUE);
        }

        JobHistory history = history();
        Set<Integer> dead = deadLetters();
        LOG.info("{} jobs, {} deliveries, {} dead letters", jobs, deliveries.getAsInt(), dead.size());
        assertEquals(List.of(), history.violations(jobs, dead));
        assertEquals(
                List.of((long) jobs - dead.size(), (long) dead.size()),
                List.of(counts.getAccepted(), counts.getDead()));
        assertFlagsPlantedCases(history, dead);
    }

    private void freezeAndKill(QuorateProcess victims) throws IOException {
        whileJobsAreHeld(victims::pause);
        victims.resume();

        LiveCluster.Node frozen = leaderOf(0);
        amidJobs(frozen.process()::pause);
        frozen.process().resume();

        LiveCluster.Node killed = leaderOf(1);
        amidJobs(killed.process()::kill);
        killed.start();

        whileJobsAreHeld(victims::kill);
        workers.remove(victims);
        awaitEachProtocol(history().events().size(), Kind.CONFIRMED);
    }

    private void assertFlagsPlantedCases(JobHistory history, Set<Integer> dead) {
        int job = history.since(0, Kind.CONFIRMED).stream()
                .map(Event::job)
                .filter(each -> !dead.contains(each))
                .findFirst()
                .orElseThrow();
        JobHistory skipped = new JobHistory(
                history.events().stream().filter(event -> event.job() != job).toList());
        assertEquals(List.of("job " + job + " is neither accepted nor a dead letter"), skipped.violations(jobs, dead));

        Set<Integer> oneLetterLess = dead.stream().filter(letter -> letter != 1).collect(Collectors.toSet());
        assertEquals(List.of("job 1 is neither accepted nor a dead letter"), history.violations(jobs, oneLetterLess));

        List<Event> askedLater = List.of(new Event(-1, Kind.ASKS, 0, 0), new Event(-1, Kind.GETS, job, 1));
        List<Event> countedHigher = List.of(new Event(-1, Kind.GETS, job, 6));
        for (List<Event> planted : List.of(askedLater, countedHigher)) {
            JobHistory repeated = new JobHistory(
                    Stream.concat(history.events().stream(), planted.stream()).toList());
            assertEquals(
                    List.of("job " + job + " came again after its acceptance was confirmed"),
                    repeated.violations(jobs, dead));
        }
    }

    @Test
    @DisplayName("repeats no job of a Java worker in a rolling restart, not even one that outlasts it")
    void rollingRestart() throws Exception {
        allProtocols = false;
        create("steady", "tasks", "--lock 15s");
        Queue<Integer> begun = new ConcurrentLinkedQueue<>();
        deliveries = begun::size;
        CountDownLatch restarted = new CountDownLatch(1);
        // It knows only one node, which is restarted too.
        try (QuorateClient own = QuorateClient.connect(cluster.node(1).clientAddress())) {
            Worker worker = own.worker("steady", WorkerConfig.DEFAULT.withParallelism(8));
            Worker.Handler handler = job -> {
                begun.add(Integer.valueOf(new String(job.value(), UTF_8)));
                if (job.received().offset() == 0) {
                    restarted.await();
                }
            };
            CompletableFuture<Void> run =
                    CompletableFuture.runAsync(() -> worker.run(handler), task -> new Thread(task).start());
            feedUntil("each partition has a long job", () -> begun.containsAll(List.of(0, 1, 2)));

            for (LiveCluster.Node node : cluster.nodes()) {
                Await.slowly(
                        "node " + node.id() + " can stop",
                        Await.HANG,
                        () -> cluster.quorate("node", "can-stop", "" + node.id())
                                        .exitCode()
                                == 0);
                feed();
                node.process().terminate();
                feed();
                node.process().awaitExit(Await.HANG);
                node.start();
                int first = jobs;
                feedUntil("the worker gets new jobs", () -> begun.stream().anyMatch(job -> job >= first));
                Await.slowly(
                        "node " + node.id() + " is back",
                        LiveCluster.START_LIMIT,
                        () -> cluster.quorate("health", node.clientAddress()).exitCode() == 0);
            }
            restarted.countDown();

            assertEquals(jobs, awaitFinished("steady").getAccepted());
            worker.close();
            run.get();
        }
        assertEquals(
                IntStream.range(0, jobs).boxed().toList(),
                begun.stream().sorted().toList());
    }

    private void create(String queue, String topic, String options) {
        client.admin().createTopic(topic, PARTITIONS, 3);
        QuorateProcess.Outcome created =
                cluster.quorate(("queue create " + queue + " " + topic + " --timeout 1m " + options).split(" "));
        assertEquals(0, created.exitCode(), created::toString);
        producers = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> client.producer(topic, ProducerConfig.DEFAULT.withPartition(partition)))
                .toList();
    }

    private QuorateProcess startWorkers(int first) {
        List<String> java = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:Tier3InvocationThreshold=1000",
                "-Xmx128m",
                "-cp",
                System.getProperty("java.class.path"),
                QueueWorkers.class.getName());
        QuorateProcess process = QuorateProcess.start(java, Map.of(), workersLog, workersLog, arguments(first, hold));
        workers.add(process);
        Await.slowly(
                "the new workers ask for jobs",
                LiveCluster.START_LIMIT,
                () -> !process.isAlive() || history().events().stream().anyMatch(event -> event.worker() >= first));
        return process;
    }

    private String[] arguments(int first, Path holdFile) {
        return new String[] {
            Integer.toString(first),
            historyFile.toString(),
            holdFile.toString(),
            String.join(",", cluster.bootstrap()),
            String.join(",", HTTP),
            String.join(",", KAFKA)
        };
    }

    /** Hits workers of each protocol in the middle of their jobs, and waits until other workers have finished those. */
    private void whileJobsAreHeld(Runnable fault) throws IOException {
        int before = history().events().size();
        Files.createFile(hold);
        awaitEachProtocol(before, Kind.HOLDS);
        fault.run();
        awaitFinished(QUEUE);
        Files.delete(hold);
    }

    /** Hits a node while jobs run, and waits until each partition has finished a job without it. */
    private void amidJobs(Runnable fault) {
        awaitEachProtocol(history().events().size(), Kind.CONFIRMED);
        feed();
        producers.forEach(Producer::flush);
        fault.run();
        int first = jobs;
        feedUntil(
                "each partition has finished a new job",
                () -> history().since(0, Kind.CONFIRMED).stream()
                                .filter(event -> event.job() >= first)
                                .map(event -> event.job() % PARTITIONS)
                                .distinct()
                                .count()
                        == PARTITIONS);
    }

    private void awaitEachProtocol(int since, Kind kind) {
        for (Protocol protocol : Protocol.values()) {
            feedUntil("a worker of " + protocol + " notes " + kind, () -> history().since(since, kind).stream()
                    .anyMatch(event -> Protocol.of(event.worker()) == protocol));
        }
    }

    private void feedUntil(String what, BooleanSupplier condition) {
        Await.slowly(what, LiveCluster.START_LIMIT, () -> {
            if (!workers.stream().allMatch(QuorateProcess::isAlive)) {
                fail("workers have ended by themselves: " + Files.readString(workersLog));
            }
            boolean holds = condition.getAsBoolean();
            // On a slow machine, a backlog would keep the new jobs waiting.
            if (!holds && jobs < deliveries.getAsInt() + 4 * BURST) {
                feed();
            }
            return holds;
        });
    }

    private void feed() {
        for (int i = 0; i < BURST; i++, jobs++) {
            producers
                    .get(jobs % PARTITIONS)
                    .send(LogRecord.of(Integer.toString(jobs).getBytes(UTF_8)));
        }
    }

    private QueueCounts awaitFinished(String queue) {
        producers.forEach(Producer::flush);
        ManagedChannel channel = NodeChannel.to(cluster.node(1).clientAddress());
        GetQueueStatusRequest request =
                GetQueueStatusRequest.newBuilder().setQueue(queue).build();
        QueueCounts.Builder counts = QueueCounts.newBuilder();
        try {
            Await.slowly("the queue has finished " + jobs + " jobs", Await.HANG, () -> {
                counts.clear()
                        .mergeFrom(InspectionServiceGrpc.newBlockingStub(channel)
                                .getQueueStatus(request)
                                .getQueue()
                                .getCounts());
                if (counts.getAccepted() + counts.getDead() < jobs || counts.getUnsentDeadLetters() > 0) {
                    throw new IllegalStateException(counts.toString());
                }
                return true;
            });
        } finally {
            channel.shutdownNow();
        }
        return counts.build();
    }

    private static Set<Integer> deadLetters() {
        Set<Integer> dead = new HashSet<>();
        try (TopicReader reader = client.reader("dead", ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Await.HANG).forEach(letter -> dead.add(Integer.valueOf(new String(letter.value(), UTF_8))));
            }
        }
        return dead;
    }

    private static LiveCluster.Node leaderOf(int partition) {
        return cluster.node(cluster.awaitLeader(client, TOPIC, partition, 1).leaderId());
    }

    private JobHistory history() {
        return JobHistory.read(historyFile);
    }
}
