/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadConsistency;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Measures in turns how long a read of a partition's last record takes at each level of freshness.
 *
 * <p>The client reads at a follower, unless the level needs the leader. A time lasts from opening the reader to the end of
 * the log. Each level reads 300 times without writes, and 300 times right after an append of its own. The bound is 1 s. Two
 * rounds warm up, and five count.
 */
public final class FreshnessComparison {
    private static final String TOPIC = "freshness";
    private static final int WARM_UP_ROUNDS = 2;
    private static final int ROUNDS = 5;
    private static final List<ReadConsistency> LEVELS = List.of(
            ReadConsistency.LEADER,
            ReadConsistency.ANY_REPLICA,
            ReadConsistency.BOUNDED,
            ReadConsistency.SESSION,
            ReadConsistency.LOCAL);

    /** The times are medians, in ms. */
    private record Round(double quiet, double afterWrite, double ownWritesPercent) {}

    private final QuorateClient client;
    private final Producer producer;
    private final int reads;

    private FreshnessComparison(QuorateClient client, Producer producer, int reads) {
        this.client = client;
        this.producer = producer;
        this.reads = reads;
    }

    /** The arguments are the launcher, the directory for the nodes, and optionally the reads of a round and a port. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: FreshnessComparison LAUNCHER DIR [READS [BASE_PORT]]");
            System.exit(2);
        }
        int reads = arguments.length > 2 ? Math.max(1, Integer.parseInt(arguments[2])) : 300;
        int basePort = arguments.length > 3 ? Integer.parseInt(arguments[3]) : Contender.FIRST_BASE_PORT;
        QuorateContender quorate = new QuorateContender(Path.of(arguments[0]).toAbsolutePath(), basePort);
        try (Trial cluster = new Trial(Path.of(arguments[1]))) {
            cluster.start(quorate);
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::kill));
            try (QuorateClient client = QuorateClient.connect(quorate.clientConfig())) {
                client.admin().createTopic(TOPIC, 1, Contender.NODES);
                try (Producer producer = client.producer(TOPIC, ProducerConfig.DEFAULT)) {
                    new FreshnessComparison(client, producer, reads).compare();
                }
            }
        }
    }

    private void compare() {
        Map<ReadConsistency, List<Round>> rounds = new EnumMap<>(ReadConsistency.class);
        for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
            for (ReadConsistency level : LEVELS) {
                Round measured = measure(level);
                if (round >= WARM_UP_ROUNDS) {
                    rounds.computeIfAbsent(level, first -> new ArrayList<>()).add(measured);
                }
            }
        }
        System.out.println(
                "| level | no writes, ms | right after an own write, ms | reads that have that write, % |\n|---|---:|---:|---:|");
        for (ReadConsistency level : LEVELS) {
            List<Round> own = rounds.getOrDefault(level, List.of());
            System.out.println("| `" + level + "` | " + Comparison.cell(own, Round::quiet, "%.2f")
                    + " | " + Comparison.cell(own, Round::afterWrite, "%.2f")
                    + " | " + Comparison.cell(own, Round::ownWritesPercent, "%.0f") + " |");
        }
    }

    private Round measure(ReadConsistency level) {
        long last = write();
        int follower = client.admin().describeTopic(TOPIC).partitions().get(0).leaderId() % Contender.NODES + 1;
        ReaderConfig atLevel = ReaderConfig.fromStart().with(level);
        ReaderConfig config = level == ReadConsistency.LEADER ? atLevel : atLevel.preferring(follower);
        // The follower catches up.
        readFrom(last, ReaderConfig.fromStart().with(ReadConsistency.SESSION).preferring(follower));
        long[] quiet = new long[reads];
        for (int i = 0; i < reads; i++) {
            long startNanos = System.nanoTime();
            readFrom(last, config);
            quiet[i] = System.nanoTime() - startNanos;
        }
        long[] afterWrite = new long[reads];
        int ownWrites = 0;
        for (int i = 0; i < reads; i++) {
            long written = write();
            long startNanos = System.nanoTime();
            // A local read could be refused at the newest offset, or go on at another replica.
            ownWrites += readFrom(written - 1, config) > written ? 1 : 0;
            afterWrite[i] = System.nanoTime() - startNanos;
        }
        return new Round(medianMillis(quiet), medianMillis(afterWrite), 100.0 * ownWrites / reads);
    }

    private long write() {
        return producer.send(LogRecord.of(new byte[100])).join().offset();
    }

    /** Opens a reader, reads to the end, and returns that end. */
    private long readFrom(long offset, ReaderConfig config) {
        try (Reader reader = client.reader(TOPIC, 0, config.withPosition(Position.offset(offset)))) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(10));
            }
            return reader.position();
        }
    }

    private static double medianMillis(long[] nanos) {
        Arrays.sort(nanos);
        return nanos[nanos.length / 2] / 1e6;
    }
}
