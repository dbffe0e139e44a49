/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.Admin;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how long partitions and commits stand still when a member joins or leaves, and when the coordinator is
 * killed. The nodes are processes, the members are threads with a client each. The command is in docs/consumers.md.
 */
@DisplayName("A group under a steady load")
@EnabledIfSystemProperty(
        named = "group.pauses",
        matches = "\\d+",
        disabledReason = "takes long; -Dgroup.pauses=10 makes ten rounds")
class GroupPausesTest {
    private static final String GROUP = "pool";
    private static final String TOPIC = "work";
    private static final int PARTITIONS = 12;
    /** For each partition. So no measured pause is below 10 ms. */
    private static final int RATE = 100;

    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** The records of one partition, or the commits of one member. */
    private static final class Pulse {
        private long count;
        private long token;
        private long lastNanos;
        private long longestNanos;
        private boolean moved;

        private void beat(long newToken) {
            long now = System.nanoTime();
            longestNanos = count++ == 0 ? 0 : Math.max(longestNanos, now - lastNanos);
            lastNanos = now;
            moved |= token != newToken;
            token = newToken;
        }
    }

    private final List<Pulse> partitions =
            Stream.generate(Pulse::new).limit(PARTITIONS).toList();
    private final Pulse commits = new Pulse();
    private final Map<String, List<Long>> pauses = new LinkedHashMap<>();
    private final List<CompletableFuture<Void>> work = new CopyOnWriteArrayList<>();
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("processes each record once while members come and go, and while its coordinator is killed")
    void measure() throws Exception {
        try (LiveCluster cluster = LiveCluster.start(directory, 3);
                QuorateClient client = cluster.connect(LIMIT);
                AutoCloseable ignored = this::closeAll) {
            client.admin().createTopic(TOPIC, PARTITIONS, 3);
            join(cluster, true);
            join(cluster, false);
            join(cluster, false);
            IntStream.range(0, PARTITIONS).forEach(number -> open.push(new NumberedLoad(client, TOPIC, number, RATE)));
            for (int round = 0; round < Integer.getInteger("group.pauses"); round++) {
                joinAndLeave(cluster);
            }
            for (int round = 0; round < Integer.getInteger("group.pauses"); round++) {
                killCoordinator(cluster, client);
            }
        }
        work.forEach(CompletableFuture::join);
        pauses.forEach((name, millis) -> System.out.println(name + ", longest pause of each round in ms: " + millis));
    }

    private void joinAndLeave(LiveCluster cluster) {
        settle();
        GroupConsumer fourth = join(cluster, false);
        Await.until(
                "the new member has its share", LIMIT, () -> fourth.assignment().size() == PARTITIONS / 4);
        noteMoves("join");
        settle();
        fourth.close();
        noteMoves("leave");
    }

    private void noteMoves(String change) {
        awaitRecords(RATE);
        synchronized (this) {
            assertEquals(
                    PARTITIONS / 4,
                    partitions.stream().filter(pulse -> pulse.moved).count());
            note(change + ": partitions that move", partitions.stream().filter(pulse -> pulse.moved));
            note(change + ": other partitions", partitions.stream().filter(pulse -> !pulse.moved));
        }
    }

    private void killCoordinator(LiveCluster cluster, QuorateClient client) {
        awaitRecords(5 * RATE);
        settle();
        LiveCluster.Node node =
                cluster.node(client.groups().describe(GROUP).summary().coordinatorId());
        List<Admin.PartitionInfo> before = client.admin().describeTopic(TOPIC).partitions();
        node.process().kill();
        awaitRecords(RATE);
        synchronized (this) {
            assertFalse(partitions.stream().anyMatch(pulse -> pulse.moved));
            note("coordinator killed: commits", Stream.of(commits));
            note(
                    "coordinator killed: partitions with another leader",
                    before.stream()
                            .filter(info -> info.leaderId() != node.id())
                            .map(info -> partitions.get(info.partition())));
        }
        node.start();
        Await.until("the node is back", LIMIT, () -> client.admin().describeNodes().stream()
                .allMatch(answer -> answer.view().isPresent()));
    }

    /** @param committing whether the member commits again as soon as a commit is answered and a record has come */
    private GroupConsumer join(LiveCluster cluster, boolean committing) {
        QuorateClient client = cluster.connect(LIMIT);
        open.push(client);
        GroupConsumer member = client.consumer(GROUP, TOPIC, ConsumerConfig.DEFAULT);
        Semaphore mayCommit = new Semaphore(committing ? 1 : 0);
        Runnable run = () -> member.run(record -> {
            processed(record);
            if (mayCommit.tryAcquire()) {
                member.commitAsync().thenRun(this::committed).thenRun(mayCommit::release);
            }
        });
        work.add(CompletableFuture.runAsync(run, task -> new Thread(task).start()));
        return member;
    }

    private synchronized void processed(ConsumedRecord record) {
        Pulse pulse = partitions.get(record.partition().partition());
        assertEquals(pulse.count, record.offset());
        pulse.beat(record.fencingToken());
    }

    private synchronized void committed() {
        commits.beat(0);
    }

    private synchronized long countOf(Pulse pulse) {
        return pulse.count;
    }

    /** Waits for so many further records of each partition, and then for a commit. */
    private void awaitRecords(int records) {
        List<Long> before = partitions.stream().map(this::countOf).toList();
        Await.until(
                "all partitions go on",
                LIMIT,
                () -> work.stream().anyMatch(CompletableFuture::isCompletedExceptionally)
                        || IntStream.range(0, PARTITIONS)
                                .allMatch(i -> countOf(partitions.get(i)) >= before.get(i) + records));
        work.forEach(member -> member.getNow(null));
        long committed = countOf(commits);
        Await.until("commits go on", LIMIT, () -> countOf(commits) > committed);
    }

    private void settle() {
        awaitRecords(2 * RATE);
        synchronized (this) {
            commits.longestNanos = 0;
            for (Pulse pulse : partitions) {
                pulse.longestNanos = 0;
                pulse.moved = false;
            }
        }
    }

    private void note(String name, Stream<Pulse> pulses) {
        pulses.mapToLong(pulse -> TimeUnit.NANOSECONDS.toMillis(pulse.longestNanos))
                .max()
                .ifPresent(millis ->
                        pauses.computeIfAbsent(name, key -> new ArrayList<>()).add(millis));
    }

    private void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }
}
