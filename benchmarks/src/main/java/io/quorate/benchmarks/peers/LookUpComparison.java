/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.TopicOptions;
import io.quorate.client.Values;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Measures in turns a look-up of a key in the packs of a compacted topic, and a read of one record at its offset.
 *
 * <p>The topic has 50,000 keys. Three rounds warm up, and five count.
 */
public final class LookUpComparison {
    private static final String TOPIC = "table";
    private static final int KEYS = 50_000;
    private static final int WARM_UP_ROUNDS = 3;
    private static final int ROUNDS = 5;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** The times are means, in ms. */
    private record Round(double lookUp, double read) {}

    private final QuorateClient client;
    private final Random random = new Random(1);

    private LookUpComparison(QuorateClient client) {
        this.client = client;
    }

    /** The arguments are the launcher, the directory for the nodes, and optionally the look-ups of a round. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: LookUpComparison LAUNCHER DIR [LOOK_UPS]");
            System.exit(2);
        }
        int lookUps = arguments.length > 2 ? Math.max(1, Integer.parseInt(arguments[2])) : 200;
        QuorateContender quorate =
                new QuorateContender(Path.of(arguments[0]).toAbsolutePath(), Contender.FIRST_BASE_PORT);
        Comparison.killNodesOnExit();
        try (Trial cluster = new Trial(Path.of(arguments[1]))) {
            cluster.start(quorate);
            try (QuorateClient client = QuorateClient.connect(quorate.clientConfig())) {
                new LookUpComparison(client).compare(lookUps);
            }
        }
    }

    private void compare(int lookUps) throws InterruptedException {
        fill();
        List<Round> rounds = new ArrayList<>();
        for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
            rounds.add(measure(lookUps));
        }
        rounds.subList(0, WARM_UP_ROUNDS).clear();
        System.out.println("| look-up, ms | read of one record, ms | ratio, round by round |\n|---:|---:|---:|");
        System.out.println("| " + Comparison.cell(rounds, Round::lookUp, "%.2f")
                + " | " + Comparison.cell(rounds, Round::read, "%.2f")
                + " | " + Comparison.cell(rounds, round -> round.lookUp() / round.read(), "%.2f") + " |");
    }

    /** Writes each key twice, and waits until only the second records are left. */
    private void fill() throws InterruptedException {
        Map<String, String> settings =
                Map.of("cleanup.policy", "compact", "compaction", "on", "max.compaction.lag.ms", "1s");
        client.admin().createTopic(TOPIC, 1, Contender.NODES, TopicOptions.NONE.withSettings(settings));
        try (Producer producer = client.producer(TOPIC, ProducerConfig.DEFAULT.withCompression(Compression.NONE))) {
            long[] sent = {0};
            Load load = new Load((record, done) -> producer.send(
                    LogRecord.of(Contender.key(sent[0]++ % KEYS), record), (result, failure) -> done.accept(failure)));
            load.fillTo(2 * KEYS);
        }
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (readOne(0) < KEYS) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("waited for compaction for " + PATIENCE);
            }
            TimeUnit.MILLISECONDS.sleep(200);
        }
    }

    /** The two ask for different records, so that neither finds what the other has cached. */
    private Round measure(int lookUps) {
        Values values = client.values(TOPIC);
        long lookUpNanos = 0;
        long readNanos = 0;
        for (int i = 0; i < lookUps; i++) {
            long start = System.nanoTime();
            if (values.get(Contender.key(random.nextInt(KEYS))).record().isEmpty()) {
                throw new IllegalStateException("a key is lost");
            }
            long between = System.nanoTime();
            readOne(KEYS + random.nextInt(KEYS));
            readNanos += System.nanoTime() - between;
            lookUpNanos += between - start;
        }
        return new Round(lookUpNanos / 1e6 / lookUps, readNanos / 1e6 / lookUps);
    }

    /** Returns the offset of the first record from this one on. */
    private long readOne(long offset) {
        ReaderConfig one =
                ReaderConfig.fromStart().withPosition(Position.offset(offset)).withLimit(1);
        try (Reader reader = client.reader(TOPIC, 0, one)) {
            return reader.poll(PATIENCE).iterator().next().offset();
        }
    }
}
