/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.QuorateException;
import io.quorate.client.measure.FlushProbe;
import io.quorate.client.measure.ProcessorTimes;
import io.quorate.client.measure.Readers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;

/**
 * Measures throughput and latency over few and many partitions. All clusters start and warm up once, then take short
 * turns. {@code tools/compare --partitions} starts it.
 *
 * <p>Each workload has a topic of its own, which is deleted afterwards. So no log pays for the partitions of another
 * workload. Clusters that wait are idle, not stopped: a stopped one would wake up with expired sessions and unfinished
 * writes.
 *
 * <p>The processor time of the nodes is per record written, or per record delivered if the load only reads. The inverse of
 * their busiest thread's time projects the most records per second on any number of cores. The disk's own longest flush is
 * that of a file beside the nodes: a round in which it is long has met a stall of the machine.
 *
 * <p>Quorate's readers that discard skip whole batches, while Kafka's consumer still finds each record. So use them only to
 * compare settings of one log.
 */
public final class PartitionComparison {
    /** A warm-up is as long as this many turns. On two cores, the JVMs compile for half a minute under each new load. */
    private static final int WARM_UP_TURNS = 6;

    /** These run first and are not measured, so that the JVMs have compiled the code for large and for small batches. */
    private static final List<String> WARM_UPS = List.of("full:1", "full:100");

    private static final int QUIET_CHECK_MILLIS = 200;
    private static final int MAX_QUIET_CHECKS = 10;

    /** The waiting nodes count as quiet below this share of one core, all together. */
    private static final double QUIET_CORES = 0.25;

    private final Map<String, Contender> contenders;
    private final Duration turn;
    private final List<Trial> clusters;
    private int topics;

    private PartitionComparison(Map<String, Contender> contenders, List<Trial> clusters, Duration turn) {
        this.clusters = clusters;
        this.contenders = contenders;
        this.turn = turn;
    }

    /** The arguments are the source tree, the directory, the rounds, the ms of a turn, the workloads, and the logs. */
    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        int rounds = Integer.parseInt(arguments[2]);
        List<Workload> workloads =
                Stream.of(arguments[4].split(",")).map(Workload::parse).toList();
        Map<String, Contender> contenders = Comparison.contenders(
                Path.of(arguments[0]), Stream.of(arguments).skip(5).toList());
        Comparison.killNodesOnExit();
        List<Trial> clusters = new ArrayList<>();
        try {
            for (Contender contender : contenders.values()) {
                Trial cluster = new Trial(Path.of(arguments[1]));
                clusters.add(cluster);
                cluster.start(contender);
            }
            new PartitionComparison(contenders, clusters, Duration.ofMillis(Long.parseLong(arguments[3])))
                    .run(workloads, rounds);
        } finally {
            for (Trial cluster : clusters) {
                cluster.close();
            }
        }
    }

    private void run(List<Workload> workloads, int rounds) throws InterruptedException, ExecutionException {
        for (String warmUp : WARM_UPS) {
            measure(Workload.parse(warmUp), 0);
        }
        String ratio = contenders.size() > 1 ? " | first to last, round by round" : "";
        System.out.println("| partitions | load | figure | " + String.join(" | ", contenders.keySet()) + ratio + " |");
        System.out.println("|---".repeat(3 + contenders.size() + (ratio.isEmpty() ? 0 : 1)) + "|");
        for (Workload workload : workloads) {
            rows(workload, measure(workload, rounds)).forEach(System.out::println);
        }
    }

    /** Returns the figures of each round, for each log. A log that has failed a record has none. */
    private List<List<Map<String, Double>>> measure(Workload workload, int rounds)
            throws InterruptedException, ExecutionException {
        String topic = "comparison-" + ++topics;
        List<Series> all = new ArrayList<>();
        for (Map.Entry<String, Contender> contender : contenders.entrySet()) {
            Series series = new Series(
                    contender.getKey(),
                    clusters.get(all.size()),
                    workload,
                    contender.getValue().connect(topic, workload.partitions()));
            all.add(series);
            // The first records wait for the leaders of the new topic, which must not use up the warm-up.
            series.warmUp(turn.dividedBy(4));
        }
        // In turns, or the first log would warm up with a cold client, and be slower in all rounds.
        for (int place = 0; place < (workload.sweeps() ? 1 : WARM_UP_TURNS) * all.size(); place++) {
            all.get((place / all.size() + place) % all.size()).warmUp(turn);
        }
        for (int round = 0; round < rounds; round++) {
            // The order rotates, because the last log of a round meets the warmest client.
            for (int place = 0; place < all.size(); place++) {
                awaitQuiet();
                all.get((round + place) % all.size()).takeTurn();
            }
        }
        for (Series series : all) {
            series.client.deleteTopic();
            series.client.close();
        }
        return all.stream().map(series -> series.rounds).toList();
    }

    /** Gives the last log a moment to finish its work in the background. */
    private static void awaitQuiet() throws InterruptedException {
        for (int check = 0; check < MAX_QUIET_CHECKS; check++) {
            double before = CodecTrial.cpuSeconds(ProcessHandle.current().children());
            TimeUnit.MILLISECONDS.sleep(QUIET_CHECK_MILLIS);
            double used = CodecTrial.cpuSeconds(ProcessHandle.current().children()) - before;
            if (used < QUIET_CORES * QUIET_CHECK_MILLIS / 1e3) {
                return;
            }
        }
    }

    static List<String> rows(Workload workload, List<List<Map<String, Double>>> logs) {
        String format =
                switch (workload.pace()) {
                    case STEADY, SINGLE -> "%,.2f";
                    case FULL, FANOUT, READ, FAILOVER, SWEEP, CONTEND, COMMIT, INTERVAL, ABORTED, COORDINATOR ->
                        "%,.0f";
                };
        return logs.stream()
                .flatMap(List::stream)
                .flatMap(round -> round.keySet().stream())
                .distinct()
                .sorted()
                .map(figure -> logs.stream()
                        .map(rounds -> rounds.isEmpty()
                                ? "failed"
                                : Comparison.cell(
                                        rounds,
                                        round -> round.getOrDefault(figure, Double.NaN),
                                        figure.startsWith("CPU") ? "%,.2f" : format))
                        .collect(Collectors.joining(
                                " | ", "| " + workload.cells() + " | " + figure + " | ", ratio(logs, figure) + " |")))
                .toList();
    }

    /** The last cell of a row. A ratio within one round is free of the machine's slow changes. */
    private static String ratio(List<List<Map<String, Double>>> logs, String figure) {
        if (logs.size() == 1) {
            return "";
        }
        List<Map<String, Double>> first = logs.get(0);
        List<Map<String, Double>> last = logs.get(logs.size() - 1);
        List<Double> ratios = IntStream.range(0, Math.min(first.size(), last.size()))
                .mapToObj(round -> first.get(round).getOrDefault(figure, Double.NaN)
                        / last.get(round).getOrDefault(figure, Double.NaN))
                .filter(Double::isFinite)
                .toList();
        return " | " + (ratios.isEmpty() ? "none" : Comparison.cell(ratios, Double::doubleValue, "%.2f"));
    }

    private static Map<String, Double> perRecord(ProcessorTimes.Used used, long records) {
        Map<String, Double> micros = new TreeMap<>();
        micros.put("CPU of the nodes, microseconds per record", 1e6 * used.seconds() / records);
        if (!used.threads().isEmpty()) {
            micros.put(
                    "CPU of their busiest thread", 1e6 * used.threads().get(0).seconds() / records);
            micros.put("CPU without Java's compilers", 1e6 * (used.seconds() - used.compilerSeconds()) / records);
        }
        return micros;
    }

    private interface Turn {
        void take(Readers readers) throws InterruptedException, ExecutionException;
    }

    /** The turns of one log under one workload. */
    private final class Series {
        private final String name;
        private final Trial cluster;
        private final Workload workload;
        private final Contender.Client client;
        private final Load load;
        private final List<Map<String, Double>> rounds = new ArrayList<>();
        private boolean failed;

        private Series(String name, Trial cluster, Workload workload, Contender.Client client) {
            this.name = name;
            this.cluster = cluster;
            this.workload = workload;
            this.client = client;
            this.load = new Load(workload.startWriter(client));
        }

        private void warmUp(Duration length) throws InterruptedException, ExecutionException {
            if (!workload.kills()) {
                withReaders(readers -> run(readers, length));
            }
        }

        private void takeTurn() throws InterruptedException, ExecutionException {
            withReaders(readers -> {
                Map<String, Double> figures = new TreeMap<>();
                String busiest = "";
                if (workload.hasParts()) {
                    figures.putAll(runWithProbe(readers));
                } else if (workload.pace() == Workload.Pace.SWEEP) {
                    awaitQuiet();
                    ProcessorTimes before = processorTimes();
                    figures.putAll(runWithProbe(readers));
                    // The other replicas may still clean, or copy.
                    awaitQuiet();
                    figures.putAll(perRecord(usedSince(before), Workload.RECORDS_TO_SWEEP));
                } else {
                    run(readers, turn.dividedBy(4));
                    ProcessorTimes before = processorTimes();
                    long recordsBefore = workload.records(load, readers);
                    figures.putAll(runWithProbe(readers));
                    ProcessorTimes.Used used = usedSince(before);
                    figures.putAll(perRecord(used, workload.records(load, readers) - recordsBefore));
                    busiest = used.threads().isEmpty()
                            ? ""
                            : ", busiest: " + used.threads().get(0).name();
                }
                rounds.add(figures);
                System.err.println(workload.cells() + " | " + name + ": " + figures + busiest);
            });
        }

        private ProcessorTimes processorTimes() {
            return ProcessorTimes.now(cluster.processes().toList());
        }

        private ProcessorTimes.Used usedSince(ProcessorTimes before) {
            return processorTimes().since(before).orElseThrow(() -> new IllegalStateException("a node has ended"));
        }

        private Map<String, Double> runWithProbe(Readers readers) throws InterruptedException, ExecutionException {
            try (FlushProbe probe = cluster.probeDisk()) {
                Map<String, Double> figures = new TreeMap<>(run(readers, turn));
                figures.put("the disk's own longest flush, ms", probe.longestNanos() / 1e6);
                return figures;
            }
        }

        private Map<String, Double> run(Readers readers, Duration length)
                throws InterruptedException, ExecutionException {
            return workload.run(load, readers, client, cluster, length);
        }

        /** The readers end with the turn, so that they take nothing from the turns of the other logs. */
        private void withReaders(Turn work) throws InterruptedException, ExecutionException {
            if (failed) {
                return;
            }
            try (Readers readers = workload.startReaders(load, client)) {
                work.take(readers);
            } catch (IllegalStateException | QuorateException | KafkaException failure) {
                System.err.println(
                        workload.cells() + " | " + name + ": " + failure + ", caused by " + failure.getCause());
                failed = true;
                rounds.clear();
            }
        }
    }
}
