/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** A load of records of 1 KiB on a topic with this many partitions. */
record Workload(Pace pace, int partitions) {
    private static final int IN_FLIGHT = 1_000;
    private static final int PER_SECOND = 2_000;

    /** More than a node keeps in its own memory, and less than the page cache holds. */
    private static final int RECORDS_TO_READ = 200_000;

    /** So many that the batches of 100 partitions are large, and every log is filled within seconds. */
    private static final int IN_FLIGHT_TO_FILL = 10_000;

    enum Pace {
        FULL("1,000 in flight"),
        STEADY("2,000 per second"),
        SINGLE("one in flight"),
        READ("one consumer"),
        FAILOVER("leader killed");

        private final String words;

        Pace(String words) {
            this.words = words;
        }
    }

    /** Parses a name such as {@code full:100}. */
    static Workload parse(String name) {
        int colon = name.indexOf(':');
        return new Workload(
                Pace.valueOf(name.substring(0, colon).toUpperCase(Locale.ROOT)),
                Integer.parseInt(name.substring(colon + 1)));
    }

    /** Returns the figures by their names. */
    Map<String, Double> run(Load load, Contender.Client client, Trial cluster, Duration length)
            throws InterruptedException, ExecutionException {
        return switch (pace) {
            case FULL -> Map.of("records/s", load.recordsPerSecond(IN_FLIGHT, length));
            case STEADY -> percentiles(load.latenciesMillis(PER_SECOND, length));
            case SINGLE -> percentiles(load.latenciesMillis(length));
            case READ -> {
                while (load.appended() < RECORDS_TO_READ) {
                    load.recordsPerSecond(IN_FLIGHT_TO_FILL, Duration.ofMillis(100));
                }
                yield Map.of("records/s", kafkas(client).readPerSecond(length));
            }
            case FAILOVER -> Map.of("pause, ms", kafkas(client).failoverMillis(cluster, length));
        };
    }

    /** Counts the records that this workload has written or read so far. */
    long records(Load load, Contender.Client client) {
        return pace == Pace.READ ? kafkas(client).recordsRead() : load.appended();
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
        return String.format(Locale.ROOT, "%,d | %s", partitions, pace.words);
    }
}
