/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures a member with one handler and one with 64 in turns, on one partition. Each call of a handler waits 10 ms.
 *
 * <p>The records have 1,000 keys in random order. One round warms up, and five rounds of 3 s count. A run lasts from the
 * first call of the handler until {@code run} returns.
 */
public final class HandlerComparison {
    private static final String TOPIC = "handlers";
    private static final int WAIT_MILLIS = 10;
    private static final int PARALLELISM = 64;
    private static final int KEYS = 1_000;
    private static final int ROUNDS = 5;

    private record Round(double one, double many) {}

    private HandlerComparison() {}

    /** The arguments are the launcher, the directory for the nodes, and optionally the ms of each round and a port. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: HandlerComparison LAUNCHER DIR [MILLIS [BASE_PORT]]");
            System.exit(2);
        }
        int perHandler = Math.max(1, (arguments.length > 2 ? Integer.parseInt(arguments[2]) : 3_000) / WAIT_MILLIS);
        int basePort = arguments.length > 3 ? Integer.parseInt(arguments[3]) : Contender.FIRST_BASE_PORT;
        QuorateContender quorate = new QuorateContender(Path.of(arguments[0]).toAbsolutePath(), basePort);
        List<Round> rounds = new ArrayList<>();
        try (Trial cluster = new Trial(Path.of(arguments[1]))) {
            cluster.start(quorate);
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::kill));
            try (QuorateClient client = QuorateClient.connect(quorate.clientConfig())) {
                fill(client, perHandler * PARALLELISM);
                for (int round = 0; round <= ROUNDS; round++) {
                    rounds.add(new Round(
                            recordsPerSecond(client, "one-" + round, 1, perHandler),
                            recordsPerSecond(client, "many-" + round, PARALLELISM, perHandler * PARALLELISM)));
                }
            }
        }
        // The first round warms up.
        rounds.remove(0);
        System.out.println("| records/s of 1 handler | of " + PARALLELISM + " | ratio |\n|---|---|---|");
        System.out.println("| " + Comparison.cell(rounds, Round::one, "%,.0f")
                + " | " + Comparison.cell(rounds, Round::many, "%,.0f")
                + " | " + Comparison.cell(rounds, round -> round.many() / round.one(), "%.1f") + " |");
    }

    private static void fill(QuorateClient client, int records) {
        client.admin().createTopic(TOPIC, 1, Contender.NODES);
        SplittableRandom keys = new SplittableRandom(1);
        List<CompletableFuture<AppendResult>> sent = new ArrayList<>();
        try (Producer producer = client.producer(TOPIC, ProducerConfig.DEFAULT)) {
            for (int i = 0; i < records; i++) {
                sent.add(producer.send(LogRecord.of(Contender.key(keys.nextInt(KEYS)), new byte[100])));
            }
        }
        sent.forEach(CompletableFuture::join);
    }

    /** From the first call of the handler until the run has ended, so the time to join does not count. */
    private static double recordsPerSecond(QuorateClient client, String group, int parallelism, int records)
            throws InterruptedException {
        AtomicLong startNanos = new AtomicLong();
        AtomicLong handled = new AtomicLong();
        try (Consumer member = client.consumer(group, TOPIC, ConsumerConfig.DEFAULT.withParallelism(parallelism))) {
            member.run(record -> {
                startNanos.compareAndSet(0, System.nanoTime());
                Thread.sleep(WAIT_MILLIS);
                if (handled.incrementAndGet() == records) {
                    member.stop();
                }
            });
            return handled.get() * 1e9 / (System.nanoTime() - startNanos.get());
        }
    }
}
