/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.Credentials;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how a user at ten times its quota changes another user's latency (docs/internals/testing.md). Rounds with and
 * without the storm alternate, so that both see the same machine. A latency counts from the moment at which its record
 * was due.
 */
@DisplayName("A user at ten times its quota")
@EnabledIfSystemProperty(
        named = "neighbour.seconds",
        matches = "\\d+",
        disabledReason = "a measurement: -Dneighbour.seconds=8")
@Timeout(900)
class NoisyNeighbourTest {
    private static final Logger LOG = LoggerFactory.getLogger(NoisyNeighbourTest.class);
    private static final int SECONDS = Integer.getInteger("neighbour.seconds", 8);
    private static final int QUOTA_BYTES = Integer.getInteger("neighbour.quota", 2 << 20);
    private static final int WARM_ROUNDS = 2;
    private static final int ROUNDS = 5;
    private static final int RATE = 500;
    private static final int RECORD_BYTES = 1 << 10;
    private static final int BURST = 100;
    private static final LogRecord RECORD = LogRecord.of(new byte[RECORD_BYTES]);

    private final AtomicLong stormBytes = new AtomicLong();

    @Test
    @DisplayName("gets its quota, and at most doubles the 99th percentile of another user at the same leader")
    void storm(@TempDir Path directory) throws Exception {
        List<Long> alone = new ArrayList<>();
        List<Long> beside = new ArrayList<>();
        long grantedBytes = 0;
        try (SecuredCluster cluster = new SecuredCluster(directory)) {
            QuorateClient admin =
                    cluster.start(List.of(directory.resolve("bin/quorate").toString()));
            Producer calm = producerAtNodeOne(cluster, admin, "calm");
            Producer noisy = producerAtNodeOne(cluster, admin, "noisy");
            admin.security().setQuota("noisy", Quota.EMPTY.withWriteBytesPerSecond(QUOTA_BYTES));
            for (int round = -WARM_ROUNDS; round < ROUNDS; round++) {
                List<Long> quiet = latencies(calm, round < 0 ? 10 * RATE : RATE);
                stormBytes.set(0);
                CompletableFuture<Void> storm = CompletableFuture.runAsync(() -> flood(noisy));
                List<Long> stormy = latencies(calm, RATE);
                if (round >= 0) {
                    alone.addAll(quiet);
                    beside.addAll(stormy);
                    grantedBytes += stormBytes.get();
                    LOG.warn(
                            "round {}: p99 {} us alone, {} us beside the storm",
                            round,
                            micros(quiet, 99),
                            micros(stormy, 99));
                }
                storm.join();
            }
        }
        double share = (double) grantedBytes / ROUNDS / SECONDS / QUOTA_BYTES;
        LOG.warn(
                "p50 {} and {} us, p99 {} and {} us; the storm got {} % of its quota",
                micros(alone, 50), micros(beside, 50), micros(alone, 99), micros(beside, 99), Math.round(100 * share));
        assertEquals(1, share, 0.1 + 1.0 / SECONDS);
        assertTrue(micros(beside, 99) <= 2 * micros(alone, 99), "the storm has more than doubled the 99th percentile");
    }

    private static Producer producerAtNodeOne(SecuredCluster cluster, QuorateClient admin, String name) {
        admin.admin().createTopic(name, 3, 3);
        admin.security().createUser(NewUser.named(name));
        admin.security().addRules(List.of(Rule.allow(name, Operation.WRITE, Resource.topic(name))));
        String token =
                admin.security().createToken(name, Duration.ofHours(1), "").secret();
        int partition = Await.value(
                        "node 1 leads a partition",
                        LiveCluster.START_LIMIT,
                        () -> admin.admin().describeTopic(name).partitions().stream()
                                .filter(info -> info.leaderId() == 1)
                                .findFirst())
                .partition();
        return cluster.connect(Credentials.token(token))
                .producer(
                        name,
                        ProducerConfig.DEFAULT
                                .withPartition(partition)
                                .withStopAtFailure(false)
                                .withCompression(Compression.NONE)
                                .withMaxBufferedBytes(Math.max(4L << 20, 2L * QUOTA_BYTES)));
    }

    /** Offers ten times the quota. The producer blocks whenever its buffer is full. */
    private void flood(Producer noisy) {
        Pace pace = new Pace(10 * (QUOTA_BYTES / RECORD_BYTES));
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        for (long number = 0; System.nanoTime() < end; number++) {
            pace.await(number - number % BURST);
            noisy.send(RECORD, (result, error) -> stormBytes.addAndGet(error == null ? RECORD_BYTES : 0));
        }
        noisy.flush();
    }

    private static List<Long> latencies(Producer calm, int rate) {
        List<CompletableFuture<Long>> nanos = new ArrayList<>();
        Pace pace = new Pace(rate);
        long start = System.nanoTime();
        for (int number = 0; number < rate * SECONDS; number++) {
            long due = start + TimeUnit.SECONDS.toNanos(number) / rate;
            pace.await(number);
            nanos.add(calm.send(RECORD).thenApply(result -> System.nanoTime() - due));
        }
        return nanos.stream().map(CompletableFuture::join).toList();
    }

    private static long micros(List<Long> nanos, int percentile) {
        return nanos.stream().sorted().toList().get(nanos.size() * percentile / 100) / 1_000;
    }
}
