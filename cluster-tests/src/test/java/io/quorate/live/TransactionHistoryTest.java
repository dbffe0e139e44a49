/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.protocol.ApiKeys.END_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.bench.TransactionChecker;
import io.quorate.cli.bench.TransactionChecker.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicReader;
import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.live.KafkaProxy.Held;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three clients write and read transactions on three processes. Each fault begins with a request that a proxy holds,
 * and ends when all clients have gone on, so no step depends on the machine's speed.
 *
 * <p>A round has each fault once. {@code -Dhistory.rounds} asks for more, and
 * {@code -Dhistory.seed} repeats the choices of a run, though not the timing of its processes.
 */
@Tag("kafka-clients")
@DisplayName("A history of transactions of Kafka's clients")
class TransactionHistoryTest {
    private static final long SEED = Long.getLong("history.seed", 1);
    private static final int ROUNDS = Integer.getInteger("history.rounds", 1);
    private static final String TOPIC = "history";
    private static final int NODES = 3;
    private static final int PARTITIONS = 4;

    /** After this time a client gives up on a frozen node. It repeats the request, so a slow answer does no harm. */
    private static final int REQUEST_TIMEOUT_MILLIS = 2_000 * Await.PATIENCE;

    /** The first version of EndTxn in version 2 of the protocol for transactions. */
    private static final int END_TXN_OF_VERSION_2 = 5;

    private enum Client {
        JAVA_VERSION_2,
        JAVA_CLASSIC,
        LIBRDKAFKA;

        Driver start(List<String> arguments) throws IOException {
            return switch (this) {
                case JAVA_VERSION_2 -> Driver.inThread("kafka-clients-4.4", HistoryDriver.class, arguments);
                case JAVA_CLASSIC -> Driver.inThread("kafka-clients-3.9", HistoryDriver.class, arguments);
                case LIBRDKAFKA -> {
                    List<String> command = new ArrayList<>(List.of(
                            Programs.file("kafka-drivers/target/conda/bin/python"),
                            Programs.file("kafka-drivers/history.py")));
                    command.addAll(arguments);
                    yield Driver.inProcess(command);
                }
            };
        }
    }

    private enum Fault {
        KILLED_NODE,
        FROZEN_NODE,
        /** The node hears no peer until the links are back, and then gets all they have sent. Clients reach it. */
        CUT_LINKS,
        LATE_PRODUCE,
        LATE_END,
        REPLACED_PRODUCER,
        KILLED_APPLICATION
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Random random = new Random(SEED);
    private final List<Balancer> links = new ArrayList<>();
    private final List<HistoryWriter> writers = new ArrayList<>();
    private final Map<Client, Driver> readers = new EnumMap<>(Client.class);
    private final List<AutoCloseable> open = new ArrayList<>();
    private KafkaProxy proxy;
    private LiveCluster cluster;
    private QuorateClient quorate;

    @BeforeEach
    void startCluster() throws IOException {
        System.out.println("-Dhistory.seed=" + SEED);
        List<Integer> kafkaPorts = LiveCluster.freePorts(NODES);
        List<Integer> peerPorts = LiveCluster.freePorts(NODES);
        proxy = closeLater(new KafkaProxy(kafkaPorts));
        for (int port : peerPorts) {
            links.add(closeLater(new Balancer(List.of("127.0.0.1:" + port))));
        }
        String peers = IntStream.rangeClosed(1, NODES)
                .mapToObj(node -> node + "@" + links.get(node - 1).address())
                .collect(Collectors.joining(","));
        cluster = closeLater(LiveCluster.start(
                directory,
                NODES,
                node -> {
                    Map<String, String> settings = new HashMap<>(LiveCluster.SLOW_TICKS);
                    settings.put("QUORATE_CLUSTER_NODES", peers);
                    settings.put("QUORATE_PEER_LISTEN", "127.0.0.1:" + peerPorts.get(node - 1));
                    settings.put("QUORATE_KAFKA_LISTEN", "127.0.0.1:" + kafkaPorts.get(node - 1));
                    settings.put("QUORATE_KAFKA_ADVERTISE", proxy.address(node));
                    return settings;
                },
                QuorateProcess.usualLauncher()));
        quorate = closeLater(cluster.connect());
        quorate.admin().createTopic(TOPIC, PARTITIONS, NODES);
    }

    @AfterEach
    void stopAll() throws Exception {
        Collections.reverse(open);
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    @DisplayName("has no aborted read, lost write, torn transaction or duplicate under faults and late requests")
    void history() {
        for (Client client : Client.values()) {
            writers.add(closeLater(new HistoryWriter(
                    client.name(),
                    PARTITIONS,
                    new Random(random.nextLong()),
                    () -> start(client, "write", client.name()))));
            readers.put(client, closeLater(start(client, "read", "reader")));
        }
        inEachWriter(HistoryWriter::start).join();

        for (int round = 0; round < ROUNDS; round++) {
            List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
            Collections.shuffle(faults, random);
            faults.forEach(this::cause);
        }
        inEachWriter(HistoryWriter::work).join();

        readers.forEach((client, reader) -> assertClean(client + ", which has followed", readToTheEnd(reader)));
        assertClean("Quorate's client, afterwards", readAfterwards());
        for (HistoryWriter writer : writers) {
            assertEquals(
                    EnumSet.allOf(Outcome.class),
                    writer.history().stream()
                            .map(HistoryWriter.Written::outcome)
                            .collect(Collectors.toSet()),
                    writer.name);
            assertEquals(
                    writer.name.equals(Client.JAVA_VERSION_2.name()),
                    proxy.last(writer.name, END_TXN).version() >= END_TXN_OF_VERSION_2,
                    "whether " + writer.name + " speaks version 2");
        }
    }

    private void cause(Fault fault) {
        long start = System.nanoTime();
        switch (fault) {
            case KILLED_NODE -> strike(node -> node.process().kill(), LiveCluster.Node::start);
            case FROZEN_NODE ->
                strike(node -> node.process().pause(), node -> node.process().resume());
            case CUT_LINKS ->
                strike(node -> linksTo(node).stall(true), node -> linksTo(node).stall(false));
            case LATE_PRODUCE ->
                inEachWriter(writer -> deliverLate(writer, PRODUCE)).join();
            case LATE_END ->
                inEachWriter(writer -> deliverLate(writer, END_TXN)).join();
            case REPLACED_PRODUCER -> inEachWriter(this::replaceProducer).join();
            case KILLED_APPLICATION -> inEachWriter(this::killApplication).join();
        }
        System.out.println(fault + " took " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) + " ms");
    }

    private Balancer linksTo(LiveCluster.Node node) {
        return links.get(node.id() - 1);
    }

    /** Strikes the node that gets a writer's request, before or after its answer. The writer never gets that answer. */
    private void strike(Consumer<LiveCluster.Node> begin, Consumer<LiveCluster.Node> end) {
        ApiKeys request = random.nextBoolean() ? PRODUCE : END_TXN;
        HistoryWriter chosen = writers.get(random.nextInt(writers.size()));
        CompletableFuture<Held> holding = proxy.hold(chosen.name, request);
        CompletableFuture<?> working = inEachWriter(HistoryWriter::work);
        Held held = await(holding);
        LiveCluster.Node victim = cluster.node(held.node());
        held.deliver();
        if (random.nextBoolean()) {
            held.awaitNode();
        }
        begin.accept(victim);
        held.disconnectClient();
        working.join();
        assertNotEquals(victim.id(), proxy.last(chosen.name, request).node(), "the fault has had no effect");

        end.accept(victim);
        inEachWriter(HistoryWriter::work).join();
        Await.until("node " + victim.id() + " knows all its leaders", LiveCluster.START_LIMIT, () -> {
            var groups = quorate.admin().describeCluster(victim.clientAddress()).localGroups();
            return groups.size() > PARTITIONS && groups.stream().allMatch(group -> group.leaderId() != 0);
        });
    }

    /**
     * The writer repeats a request on a new connection, and ends its transaction. The first copy arrives within the next
     * transaction, which has the other outcome, or before it.
     */
    private void deliverLate(HistoryWriter writer, ApiKeys request) {
        for (boolean commits : List.of(true, false)) {
            for (boolean within : List.of(true, false)) {
                CompletableFuture<Held> holding = proxy.hold(writer.name, request);
                holding.thenAccept(Held::disconnectClient);
                writer.begin();
                writer.end(commits);
                deliverAndGoOn(await(holding), writer, within, !commits);
            }
        }
    }

    /** A producer is given up with a batch on its way. That arrives within a transaction of the next producer. */
    private void replaceProducer(HistoryWriter writer) {
        writer.begin();
        writer.flush();
        CompletableFuture<Held> holding = proxy.hold(writer.name, PRODUCE);
        writer.send();
        Held held = await(holding);
        writer.abandon();
        deliverAndGoOn(held, writer, true, true);
    }

    /** The writer dies with a commit on its way. That arrives before its successor starts, or after it. */
    private void killApplication(HistoryWriter writer) {
        writer.begin();
        CompletableFuture<Held> holding = proxy.hold(writer.name, END_TXN);
        Held held = writer.dieInCommit(() -> await(holding));
        if (writer.random.nextBoolean()) {
            held.deliver();
            held.awaitNode();
            writer.start();
        } else {
            writer.start();
            deliverAndGoOn(held, writer, true, false);
        }
    }

    private static void deliverAndGoOn(Held held, HistoryWriter writer, boolean within, boolean commits) {
        if (within) {
            writer.begin();
            writer.flush();
        }
        held.deliver();
        held.awaitNode();
        if (within) {
            writer.send();
        } else {
            writer.begin();
        }
        writer.end(commits);
    }

    /** The last transactions have a record in each partition, so a reader that has them has passed all others. */
    private List<String> readToTheEnd(Driver reader) {
        List<String> last =
                writers.stream().flatMap(writer -> writer.lastValues().stream()).toList();
        reader.await("it has read " + last, () -> Set.copyOf(valuesOf(reader)).containsAll(last));
        return valuesOf(reader);
    }

    private static List<String> valuesOf(Driver reader) {
        return reader.output().stream().map(Driver.Line::text).toList();
    }

    private List<String> readAfterwards() {
        List<String> values = new ArrayList<>();
        try (TopicReader reader = quorate.reader(TOPIC, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Await.HANG).forEach(record -> values.add(new String(record.value(), UTF_8)));
            }
        }
        return values;
    }

    private void assertClean(String reader, List<String> values) {
        TransactionChecker.Result result = HistoryWriter.check(writers, values);
        System.out.println(reader + ": " + values.size() + " records, " + result);
        assertTrue(result.isClean(), () -> "-Dhistory.seed=" + SEED + ", " + reader + ": " + result + cluster.logs());
    }

    private Driver start(Client client, String verb, String name) {
        List<String> arguments = List.of(
                verb,
                "name=" + name,
                "topic=" + TOPIC,
                "partitions=" + PARTITIONS,
                "timeout=" + REQUEST_TIMEOUT_MILLIS,
                IntStream.rangeClosed(1, NODES)
                        .mapToObj(proxy::address)
                        .collect(Collectors.joining(",", "bootstrap=", "")));
        try {
            return client.start(arguments);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private CompletableFuture<?> inEachWriter(Consumer<HistoryWriter> script) {
        return CompletableFuture.allOf(writers.stream()
                .map(writer -> CompletableFuture.runAsync(
                        () -> script.accept(writer), task -> new Thread(task, writer.name).start()))
                .toArray(CompletableFuture[]::new));
    }

    private static Held await(CompletableFuture<Held> holding) {
        Await.until("the proxy holds a request", Await.HANG, holding::isDone);
        return holding.join();
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        open.add(resource);
        return resource;
    }
}
