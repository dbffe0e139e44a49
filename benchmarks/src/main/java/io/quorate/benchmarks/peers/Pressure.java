/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Readers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the slowest records of one log while it is frozen, starved, flooded, cold or restarted, and on their way to a
 * consumer. Each method takes one turn, and returns the figures by their names. Lengths are multiples of a usual turn.
 *
 * <p>At a fixed rate, each wait counts from the time at which the record was due. So a stall counts for all records that it
 * holds up, also for those that the writer could not send meanwhile.
 */
final class Pressure {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** 15 s by default. */
    private static final int LONG_TURNS = 6;

    /** 20 s by default: enough for Kafka to replace a leader, but not for the default timeout of its client. */
    private static final int MAX_FROZEN_TURNS = 8;

    private static final int FLOOD_IN_FLIGHT = 20_000;
    private static final int LIGHT_PER_SECOND = 100;
    private static final int STARVED_PER_SECOND = 500;
    private static final int USUAL_PER_SECOND = 3_000;

    /** A log with a longer median wait is saturated, and gets no higher rate in this turn. */
    private static final double SATURATED_MILLIS = 250;

    private final Contender contender;
    private final Trial cluster;
    private final String topic;
    private final Contender.Client client;
    private final Load load;

    /** A second client, with its own connections and its own topic. Each node leads one of its partitions. */
    private Contender.@Nullable Client neighbour;

    private int restarts;
    private int newTopics;
    private double calmP99;

    Pressure(Contender contender, Trial cluster, String topic, Contender.Client client, Load load) {
        this.contender = contender;
        this.cluster = cluster;
        this.topic = topic;
        this.client = client;
        this.load = load;
    }

    /**
     * Stops the leader with SIGSTOP under a writer and a reader that follows. The pauses last until the next record is
     * acknowledged, and read. The node is thawed a turn later, or at the cap. A capped pause is only a lower bound.
     */
    Map<String, Double> frozen(Duration turn) throws InterruptedException, ExecutionException {
        client.awaitPreferredLeaders();
        long before = load.appended();
        try (Readers reader = Readers.start(1, () -> client.reader(true, false), PATIENCE)) {
            load.latenciesMillis(LIGHT_PER_SECOND, turn.dividedBy(2));
            int leader = client.leader();
            load.latenciesMillis(Duration.ZERO);
            reader.awaitEach(load.appended() - before);
            Map<String, Double> figures = new TreeMap<>();
            cluster.setPaused(leader, true);
            long start = System.nanoTime();
            Future<Map<String, Double>> pauses = meanwhile(() -> {
                load.latenciesMillis(Duration.ZERO);
                double written = (System.nanoTime() - start) / 1e6;
                reader.awaitEach(load.appended() - before);
                return Map.of("writer's pause, ms", written, "reader's pause, ms", (System.nanoTime() - start) / 1e6);
            });
            try {
                pauses.get(turn.toNanos() * MAX_FROZEN_TURNS, TimeUnit.NANOSECONDS);
                figures.put("capped (1 = yes)", 0.0);
                // A node that returns at once looks slow, not frozen, and would get more patience in the next round.
                TimeUnit.NANOSECONDS.sleep(turn.toNanos());
            } catch (TimeoutException capped) {
                figures.put("capped (1 = yes)", 1.0);
            } finally {
                cluster.setPaused(leader, false);
            }
            figures.putAll(pauses.get());
            return figures;
        }
    }

    Contender.Client connectToNewTopic(int partitions) throws InterruptedException, ExecutionException {
        return contender.connect(topic + "-" + ++newTopics, partitions);
    }

    /** A heavy writer keeps its window full, and its waits count from each send. A light one writes at a fixed rate. */
    Map<String, Double> flood(Duration turn) throws InterruptedException, ExecutionException {
        Duration length = turn.multipliedBy(LONG_TURNS);
        Load light = new Load(neighbour(0));
        long before = settledGenerations();
        Future<double[]> lightWaits = meanwhile(() -> light.latenciesMillis(LIGHT_PER_SECOND, length));
        long start = System.nanoTime();
        double[] waits = load.windowLatenciesMillis(FLOOD_IN_FLIGHT, length);
        Map<String, Double> figures = tail(waits);
        figures.put("records/s", waits.length * 1e9 / (System.nanoTime() - start));
        figures.put("longest to p50", percentile(waits, 1_000) / percentile(waits, 500));
        figures.put("p99 of a light client, ms", percentile(lightWaits.get(), 990));
        return withNewLeaders(figures, before);
    }

    /** The busy processes take the processors from the client and from the waiting logs too. */
    Map<String, Double> busy(int processes, Duration turn) throws InterruptedException, ExecutionException {
        long before = settledGenerations();
        List<Process> busy = new ArrayList<>();
        double[] waits;
        try {
            while (busy.size() < processes) {
                // It ends by itself if this process is killed.
                busy.add(new ProcessBuilder("sh", "-c", "while kill -0 $PPID; do :; done").start());
            }
            waits = load.latenciesMillis(STARVED_PER_SECOND, turn.multipliedBy(LONG_TURNS));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } finally {
            busy.forEach(Process::destroyForcibly);
        }
        return withNewLeaders(tail(waits), before);
    }

    /** Starts a cluster of its own, and measures from its first acknowledgement. */
    static Map<String, Double> cold(Contender contender, Path directory, int partitions, Duration turn)
            throws IOException, InterruptedException, ExecutionException {
        try (Trial cluster = new Trial(directory)) {
            cluster.start(contender);
            try (Contender.Client client = contender.connect("cold", partitions)) {
                Load load = new Load(client);
                load.latenciesMillis(Duration.ZERO);
                return tail(load.latenciesMillis(USUAL_PER_SECOND, turn.multipliedBy(LONG_TURNS)));
            }
        }
    }

    /**
     * Restarts the next node, so the turns together are one rolling restart. It measures from SIGTERM until the node leads its
     * partitions again. The p99 without a restart is taken once, before the first, because no later cluster is as warm.
     */
    Map<String, Double> restart(Duration turn) throws InterruptedException, ExecutionException {
        long before = settledGenerations();
        if (restarts == 0) {
            load.latenciesMillis(USUAL_PER_SECOND, turn.multipliedBy(LONG_TURNS));
            calmP99 = percentile(load.latenciesMillis(USUAL_PER_SECOND, turn.multipliedBy(LONG_TURNS)), 990);
        }
        int node = 1 + restarts++ % Contender.NODES;
        long start = System.nanoTime();
        Future<Double> seconds = meanwhile(() -> {
            cluster.stop(node);
            cluster.restart(node);
            client.awaitPreferredLeaders();
            return (System.nanoTime() - start) / 1e9;
        });
        double[] waits = load.latenciesMillis(USUAL_PER_SECOND, sent -> !seconds.isDone());
        Map<String, Double> figures = tail(waits);
        figures.put("p99 without a restart, ms", calmP99);
        figures.put("p99 to that without", percentile(waits, 990) / calmP99);
        figures.put("until it leads again, s", seconds.get());
        return withNewLeaders(figures, before);
    }

    /**
     * Times each record until the only member of a new group has it, for one turn at each rate. The reader of a backlog reads
     * another topic from its start, again and again, as fast as it can. That topic fits into the page cache.
     */
    Map<String, Double> group(boolean backlog, Duration turn) throws InterruptedException, ExecutionException {
        int[] rates = Stream.of(System.getProperty("rates", "").split(","))
                .mapToInt(Integer::parseInt)
                .sorted()
                .toArray();
        Contender.Client old = backlog ? neighbour(Workload.RECORDS_TO_READ) : client;
        client.awaitPreferredLeaders();
        Load.Waits arrivals = new Load.Waits();
        Map<String, Double> figures = new TreeMap<>();
        try (Readers member = Readers.start(1, () -> client.member(arrivals::endStamped), PATIENCE);
                Readers behind = Readers.start(backlog ? 1 : 0, () -> old.reader(false, false), PATIENCE)) {
            // The first records wait for the member's connections.
            load.deliveryMillis(rates[0], turn.dividedBy(4), member, arrivals);
            for (int rate : rates) {
                long start = System.nanoTime();
                long before = behind.delivered();
                double[] waits = load.deliveryMillis(rate, turn, member, arrivals);
                // With one width, the rows are sorted by their rates.
                String at = String.format(Locale.ROOT, "%,7d/s: ", rate);
                figures.put(at + "p50, ms", percentile(waits, 500));
                figures.put(at + "p99, ms", percentile(waits, 990));
                figures.put(at + "p99.9, ms", percentile(waits, 999));
                if (backlog) {
                    figures.put(
                            at + "records/s of the backlog",
                            (behind.delivered() - before) * 1e9 / (System.nanoTime() - start));
                }
                if (percentile(waits, 500) > SATURATED_MILLIS) {
                    break;
                }
            }
        }
        return figures;
    }

    private Contender.Client neighbour(int records) throws InterruptedException, ExecutionException {
        if (neighbour == null) {
            neighbour = contender.connect(topic + "-neighbour", Contender.NODES);
            new Load(neighbour).fillTo(records);
        }
        return neighbour;
    }

    private long settledGenerations() throws InterruptedException, ExecutionException {
        client.awaitPreferredLeaders();
        return client.generations();
    }

    /** A leadership that moves and is handed back counts twice. An election that nobody wins counts too. */
    private Map<String, Double> withNewLeaders(Map<String, Double> figures, long generationsBefore)
            throws InterruptedException, ExecutionException {
        figures.put("new leaders", (double) (settledGenerations() - generationsBefore));
        return figures;
    }

    private static Map<String, Double> tail(double[] ascending) {
        Map<String, Double> figures = new TreeMap<>(Workload.percentiles(ascending));
        figures.put("longest, ms", percentile(ascending, 1_000));
        return figures;
    }

    static double percentile(double[] ascending, int thousandths) {
        return ascending[(int) Math.min(ascending.length - 1, (long) ascending.length * thousandths / 1_000)];
    }

    private static <T> Future<T> meanwhile(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "meanwhile");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    void close() throws InterruptedException, ExecutionException {
        if (neighbour != null) {
            try (Contender.Client closing = neighbour) {
                closing.deleteTopic();
            }
        }
    }
}
