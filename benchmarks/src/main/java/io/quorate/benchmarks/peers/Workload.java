/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Readers;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** A load of records of 1 KiB on a topic with this many partitions. */
record Workload(Pace pace, int partitions, int readers, boolean discards, boolean compacted) {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int IN_FLIGHT = 1_000;
    private static final int PER_SECOND = 2_000;

    /** More than a node keeps in its own memory, and less than the page cache holds. */
    private static final int RECORDS_TO_READ = 200_000;

    /** Of a compacted topic. Three of four records to read are replaced. */
    private static final int LIVE_KEYS = RECORDS_TO_READ / 4;

    /** In each turn. */
    static final int RECORDS_TO_SWEEP = 200_000;

    /** Of appends, between two questions whether a sweep has ended. */
    private static final Duration SLICE = Duration.ofMillis(100);

    enum Pace {
        FULL("1,000 in flight"),
        STEADY("2,000 per second"),
        SINGLE("one in flight"),
        FANOUT("following"),
        READ("from the start"),
        FAILOVER("leader killed"),
        SWEEP("the cleaner alone"),
        CONTEND("1,000 in flight beside the cleaner");

        private final String words;

        Pace(String words) {
            this.words = words;
        }
    }

    /** Parses a name such as {@code full:100}, {@code fanout:1x20} or {@code read-discard:1x4}. */
    static Workload parse(String name) {
        String[] parts = name.split(":", -1);
        String[] numbers = parts[1].split("x", -1);
        Pace pace = Pace.valueOf(parts[0].replaceFirst("-.*", "").toUpperCase(Locale.ROOT));
        int usualReaders = pace == Pace.FANOUT || pace == Pace.READ ? 1 : 0;
        return new Workload(
                pace,
                Integer.parseInt(numbers[0]),
                numbers.length > 1 ? Integer.parseInt(numbers[1]) : usualReaders,
                parts[0].endsWith("-discard"),
                parts[0].endsWith("-compacted") || pace == Pace.SWEEP || pace == Pace.CONTEND);
    }

    /** Starts the readers of one turn. Most workloads have none. */
    Readers startReaders(Load load, Contender.Client client) throws InterruptedException, ExecutionException {
        if (compacted) {
            kafkas(client).compact(LIVE_KEYS);
        }
        if (sweeps()) {
            kafkas(client).makeDirty(load, RECORDS_TO_SWEEP);
        }
        boolean fills = pace == Pace.READ && load.appended() < RECORDS_TO_READ;
        if (fills) {
            load.fillTo(RECORDS_TO_READ);
        }
        if (fills && compacted) {
            // With the default ratio, up to half of the log stays dirty.
            kafkas(client).awaitFewerThan(load.appended() * 3 / 4);
        }
        return Readers.start(readers, () -> client.reader(pace == Pace.FANOUT, discards), PATIENCE);
    }

    /** Returns the figures by their names. */
    Map<String, Double> run(Load load, Readers reading, Contender.Client client, Trial cluster, Duration length)
            throws InterruptedException, ExecutionException {
        return switch (pace) {
            case FULL -> Map.of("records/s", load.recordsPerSecond(IN_FLIGHT, length));
            case STEADY -> percentiles(load.latenciesMillis(PER_SECOND, length));
            case SINGLE -> percentiles(load.latenciesMillis(length));
            case FANOUT -> Map.of("records/s delivered", load.deliveredPerSecond(IN_FLIGHT, length, reading));
            case READ -> {
                reading.awaitEach(1);
                long start = System.nanoTime();
                long before = reading.delivered();
                TimeUnit.NANOSECONDS.sleep(length.toNanos());
                yield Map.of("records/s", (reading.delivered() - before) * 1e9 / (System.nanoTime() - start));
            }
            case FAILOVER -> Map.of("pause, ms", kafkas(client).failoverMillis(cluster, length));
            case SWEEP -> {
                long start = System.nanoTime();
                kafkas(client).sweep(() -> TimeUnit.NANOSECONDS.sleep(SLICE.toNanos() / 4));
                yield Map.of("records/s swept", RECORDS_TO_SWEEP * 1e9 / (System.nanoTime() - start));
            }
            case CONTEND -> contend(load, kafkas(client), length);
        };
    }

    /** Both rates come from slices of the same length, because each slice ends with an empty window. */
    private static Map<String, Double> contend(Load load, KafkaClient client, Duration length)
            throws InterruptedException, ExecutionException {
        DoubleSummaryStatistics before = new DoubleSummaryStatistics();
        do {
            before.accept(load.recordsPerSecond(IN_FLIGHT, SLICE));
        } while (before.getCount() < length.dividedBy(SLICE));
        DoubleSummaryStatistics during = new DoubleSummaryStatistics();
        client.sweep(() -> during.accept(load.recordsPerSecond(IN_FLIGHT, SLICE)));
        return Map.of(
                "records/s before a sweep", before.getAverage(),
                "records/s during it", during.getAverage(),
                "share kept, %", 100 * during.getAverage() / before.getAverage());
    }

    /** Whether a turn is one sweep. It cannot be repeated, and lasts as long as it takes. */
    boolean sweeps() {
        return pace == Pace.SWEEP || pace == Pace.CONTEND;
    }

    /** Counts the records that this workload has written so far, or read if it writes none. */
    long records(Load load, Readers reading) {
        return pace == Pace.READ ? reading.delivered() : load.appended();
    }

    private KafkaClient kafkas(Contender.Client client) {
        if (client instanceof KafkaClient kafkas) {
            return kafkas;
        }
        throw new IllegalArgumentException("the load \"" + pace.words + "\" needs a log with Kafka's client");
    }

    static Map<String, Double> percentiles(double[] ascending) {
        return Map.of(
                "p50, ms", ascending[ascending.length / 2], "p99, ms", ascending[(int) (ascending.length * 99L / 100)]);
    }

    /** The first two cells of its rows. */
    String cells() {
        String who = readers == 0
                ? ""
                : readers + (discards ? " discarding" : "") + (readers == 1 ? " reader " : " readers ");
        return String.format(Locale.ROOT, "%,d | %s", partitions, who + pace.words + (compacted ? ", compacted" : ""));
    }
}
