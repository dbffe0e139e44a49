/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Consumer.Handler;
import io.quorate.client.fake.FakeCluster;
import io.quorate.wire.RecordBatchBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("sockets")
@DisplayName("A member with retries, parallel handlers or a handler that produces")
class UnfinishedRecordsTest extends ConsumerFixture {
    private static final Duration DAY = Duration.ofDays(1);

    private final List<String> events = coordinator.events;
    private final ConsumerConfig parallel = config.withParallelism(4);
    private final BlockingQueue<Long> handled = new LinkedBlockingQueue<>();
    /** Holds up the record at offset 0. */
    private final CountDownLatch first = new CountDownLatch(1);

    private final Handler<ConsumedRecord, InterruptedException> slowAtFirst = record -> {
        handled.add(record.offset());
        if (record.offset() == 0) {
            first.await();
        }
    };
    private Thread polling = Thread.currentThread();
    private long batches = 1_000;

    @AfterEach
    void letGo() {
        first.countDown();
    }

    /** Appends one record for each letter, which is its key. */
    private void appendKeys(String keys, int valueBytes) {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        for (String key : keys.split("", keys.length())) {
            batch.append(5, key.getBytes(UTF_8), new byte[valueBytes], List.of());
        }
        cluster.append(0, batch.buildView(++batches, 0, 0));
    }

    private GroupConsumer join(String keys, ConsumerConfig settings) {
        appendKeys(keys, 1);
        coordinator.assign(grant(0, 7).setCommitted(0));
        return client.consumer("billing", FakeCluster.TOPIC, settings);
    }

    private FutureTask<Void> inBackground(Consumer member, Handler<Consumer, ?> work) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            work.handle(member);
            return null;
        });
        polling = new Thread(task);
        polling.start();
        return task;
    }

    private FutureTask<Void> runSlowAtFirst(Consumer member) {
        return inBackground(member, own -> own.run(slowAtFirst));
    }

    private List<Long> nextHandled(int count) throws InterruptedException {
        List<Long> offsets = new ArrayList<>();
        while (offsets.size() < count) {
            offsets.add(handled.take());
        }
        return offsets;
    }

    private void awaitEvent(String event) throws InterruptedException {
        cluster.await(() -> events.contains(event), event);
    }

    /** Waits until the polling thread has done all that it can. */
    private void awaitIdle() {
        while (polling.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
    }

    private static long position(Consumer member) {
        return member.progress().get(FIRST).position().orElseThrow();
    }

    @Test
    @DisplayName("handles other keys while one waits, keeps that key's order, and commits nothing beyond it")
    void orderOfKeys() throws Exception {
        GroupConsumer member = join("abab", parallel.withCommitInterval(MOMENT));
        runSlowAtFirst(member);

        assertEquals(Set.of(0L, 1L, 3L), Set.copyOf(nextHandled(3)));
        awaitIdle();
        member.commit();
        member.commit(List.of(new Checkpoint(FIRST, 0, 4)));
        assertEquals(List.of(), events);

        first.countDown();
        assertEquals(List.of(2L), nextHandled(1));
        awaitEvent("commit 0@4");
    }

    @Test
    @DisplayName("finishes the records before finished ones when it hands over, so that none is repeated")
    void handOver() throws Exception {
        GroupConsumer member = join("aab", parallel);
        runSlowAtFirst(member);
        nextHandled(2);

        coordinator.assign();
        while (member.generation() < 2) {
            Thread.onSpinWait();
        }
        member.commit();
        awaitIdle();
        assertEquals(List.of("assigned [orders/0]"), heard);
        first.countDown();

        awaitEvent("release 0");
        assertEquals(List.of("commit 0@3", "release 0"), events);
    }

    @Test
    @DisplayName("starts nothing further in a lost partition, and gets it again only when its handlers have returned")
    void lost() throws Exception {
        GroupConsumer member = join("aab", parallel);
        runSlowAtFirst(member);
        nextHandled(2);

        coordinator.assign(grant(0, 9).setCommitted(2));
        while (member.fencingToken(FIRST).isPresent()) {
            Thread.onSpinWait();
        }
        assertEquals(List.of("assigned [orders/0]"), heard);
        first.countDown();

        assertEquals(List.of(2L), nextHandled(1));
        assertEquals(List.of("assigned [orders/0]", "lost [orders/0]", "assigned [orders/0]"), heard);
    }

    @Test
    @DisplayName("starts no record while its session may have run out, and repeats none if it has not")
    void lease() throws Exception {
        GroupConsumer member = join("aab", parallel.withSessionTimeout(Duration.ofMillis(200)));
        runSlowAtFirst(member);
        nextHandled(2);

        coordinator.silent = true;
        while (member.fencingToken(FIRST).isPresent()) {
            Thread.onSpinWait();
        }
        first.countDown();
        while (position(member) == 0) {
            Thread.onSpinWait();
        }
        awaitIdle();
        assertEquals(1, position(member));
        assertEquals(List.of(), List.copyOf(handled));
        coordinator.silent = false;

        assertEquals(List.of(1L), nextHandled(1));
    }

    @Test
    @DisplayName("throws the handler's exception with the record's place, and delivers that record again")
    void failure() throws Exception {
        GroupConsumer member = join("abc", parallel);
        IOException broken = new IOException("broken");

        IOException thrown = assertThrows(
                IOException.class,
                () -> member.run(record -> {
                    if (record.offset() == 1) {
                        throw broken;
                    }
                }));

        assertSame(broken, thrown);
        assertEquals("at record 1 of orders/0, attempt 1", thrown.getSuppressed()[0].getMessage());
        assertEquals("0@1 0@2", read(member, 2));
    }

    @ParameterizedTest(name = "the {0}")
    @CsvSource({"member, commit 0@1", "client, ''"})
    @DisplayName("ends its run when a parallel handler closes")
    void closeInHandler(String closed, String commit) {
        GroupConsumer member = join("aa", parallel);

        member.run(record -> (closed.equals("member") ? (Runnable) member::close : (Runnable) client::close).run());

        assertEquals(commit, events.stream().findFirst().orElse(""));
    }

    @Test
    @DisplayName("passes an interrupt on to its handlers, and gives no record up for it")
    void interrupt() {
        GroupConsumer member =
                join("a", parallel.withFailurePolicy(FailurePolicy.skip().withAttempts(1)));
        Thread caller = Thread.currentThread();

        QuorateException error = assertThrows(
                QuorateException.class,
                () -> member.run(record -> {
                    caller.interrupt();
                    try {
                        first.await();
                    } catch (InterruptedException e) {
                        throw new IOException("as a library that hides the interrupt", e);
                    }
                }));

        assertTrue(Thread.interrupted());
        assertEquals(Kind.INTERRUPTED, error.kind());
        assertEquals(0, position(member));
    }

    @Test
    @DisplayName("gives no record up whose handler fails because the client is closing")
    void closingClient() throws Exception {
        GroupConsumer member =
                join("ab", config.withFailurePolicy(FailurePolicy.skip().withAttempts(1)));
        FutureTask<Void> closing = new FutureTask<>(client::close, null);

        member.run(record -> {
            new Thread(closing).start();
            while (true) {
                // This throws as soon as the close has begun.
                client.security();
                Thread.onSpinWait();
            }
        });

        closing.get();
        assertEquals(List.of("leave"), events);
    }

    @ParameterizedTest(name = "{0} h by the cluster, {1} h by this machine: {2}")
    @CsvSource({"2, 2, expired", "0, 2, handled", "2, 0, handled", ", 2, expired"})
    @DisplayName("gives a record up for its age only if it is too old by the cluster's time and by this machine's")
    void timeToLive(Integer clusterHours, int ownHours, String outcome) {
        long hour = Duration.ofHours(1).toMillis();
        cluster.appendTimeMillis = System.currentTimeMillis() - ownHours * hour;
        cluster.nowMillis = clusterHours == null ? 0 : cluster.appendTimeMillis + clusterHours * hour;
        CompletableFuture<String> fate = new CompletableFuture<>();
        GroupConsumer member = join(
                "a",
                config.withFailurePolicy(FailurePolicy.skip()
                        .withTimeToLive(Duration.ofMillis(hour))
                        .withListener((record, cause, attempts) -> fate.complete("expired"))));
        fate.thenRun(member::stop);

        member.run(record -> fate.complete("handled"));

        assertEquals(outcome, fate.join());
    }

    @Test
    @DisplayName("seeks only when the earlier records are finished")
    void seek() throws Exception {
        GroupConsumer member = join("abbbb", parallel);
        CountDownLatch sought = new CountDownLatch(1);
        inBackground(
                member,
                own -> own.run(record -> {
                    slowAtFirst.handle(record);
                    if (record.offset() == 1) {
                        own.seek(FIRST, Position.offset(4));
                        sought.countDown();
                    }
                }));
        nextHandled(2);
        sought.await();
        awaitIdle();

        member.commit();
        assertEquals(List.of(), events);
        first.countDown();

        assertEquals(List.of(4L), nextHandled(1));
    }

    @Test
    @DisplayName("reports a gap only when the records before it are finished")
    void gap() throws Exception {
        GroupConsumer member = join("ab", parallel.withGapHandler(gap -> handled.add(-first.getCount() - 1)));
        appendLost(0, 1);
        appendKeys("c", 1);
        runSlowAtFirst(member);
        nextHandled(2);
        awaitIdle();

        first.countDown();

        assertEquals(List.of(-1L, 3L), nextHandled(2));
    }

    @Test
    @DisplayName("starts no record while paused, and repeats none when it is resumed")
    void pause() throws Exception {
        GroupConsumer member = join("aab", parallel.withCommitInterval(MOMENT));
        runSlowAtFirst(member);
        nextHandled(2);

        member.pause(List.of(FIRST));
        first.countDown();
        awaitEvent("commit 0@1");
        assertEquals(List.of(), List.copyOf(handled));
        member.resume(List.of(FIRST));

        awaitEvent("commit 0@3");
        assertEquals(List.of(1L), List.copyOf(handled));
    }

    @Test
    @DisplayName(
            "keeps its partitions through a backoff longer than processingTimeout, and serves the others meanwhile")
    void backoff() {
        Duration backoff = Duration.ofMillis(700);
        append(1, 1);
        GroupConsumer member = join(
                "ab",
                config.withProcessingTimeout(Duration.ofMillis(500))
                        .withFailurePolicy(FailurePolicy.stop().withBackoff(backoff, backoff)));
        List<String> calls = new ArrayList<>();
        long start = System.nanoTime();

        member.run(record -> {
            calls.add(place(record));
            if (calls.size() == 1) {
                coordinator.assign(grant(0, 7), grant(1, 8));
                throw new IllegalStateException("not yet");
            } else if (record.offset() == 1) {
                member.stop();
            }
        });

        assertEquals(List.of("0@0", "1@0", "0@0", "0@1"), calls);
        assertTrue(System.nanoTime() - start >= backoff.toNanos());
        assertEquals(List.of(), events);
    }

    @Test
    @DisplayName("hands a partition over in the middle of a backoff, and commits up to the failing record")
    void handOverInBackoff() throws Exception {
        GroupConsumer member =
                join("abc", config.withFailurePolicy(FailurePolicy.skip().withBackoff(DAY, DAY)));
        inBackground(
                member,
                own -> own.run(record -> {
                    if (record.offset() == 1) {
                        coordinator.assign();
                        throw new IOException("broken");
                    }
                }));

        awaitEvent("release 0");
        assertEquals(List.of("commit 0@1", "release 0"), events);
    }

    @Test
    @DisplayName("leaves when one parallel handler hangs, and throws when the same record hangs again")
    void hang() {
        GroupConsumer member = join("a", parallel.withProcessingTimeout(Duration.ofMillis(100)));

        QuorateException error = assertThrows(
                QuorateException.class,
                () -> member.run(record -> {
                    long leaves = cluster.count("leave");
                    cluster.await(() -> cluster.count("leave") > leaves, "the member leaves");
                }));

        assertTrue(error.getMessage().contains("again more than processingTimeout"), error.getMessage());
    }

    @Test
    @DisplayName("skips after the last attempt, or at once if the exception is not worth a retry")
    void skip() throws IOException {
        List<String> skipped = new ArrayList<>();
        GroupConsumer member = join(
                "abc",
                config.withFailurePolicy(FailurePolicy.skip()
                        .withBackoff(Duration.ZERO, Duration.ZERO)
                        .withRetryIf(IOException.class::isInstance)
                        .withListener((record, cause, attempts) -> skipped.add(place(record) + " after " + attempts))));

        member.run(record -> {
            switch ((int) record.offset()) {
                case 0 -> throw new NumberFormatException();
                case 1 -> throw new IOException();
                default -> member.stop();
            }
        });

        assertEquals(List.of("0@0 after 1", "0@1 after 3"), skipped);
        assertEquals(3, position(member));
    }

    @Test
    @DisplayName("ends with the handler's exception and its place if the test for a retry throws too")
    void brokenRetryIf() {
        RuntimeException mistake = new IllegalStateException("in the predicate");
        IOException failure = new IOException("in the handler");
        GroupConsumer member =
                join("a", config.withFailurePolicy(FailurePolicy.skip().withRetryIf(any -> {
                    throw mistake;
                })));

        IOException thrown = assertThrows(
                IOException.class,
                () -> member.run(record -> {
                    throw failure;
                }));

        assertEquals(failure, thrown);
        assertEquals(mistake, thrown.getSuppressed()[0]);
        assertTrue(thrown.getSuppressed()[1].getMessage().contains("attempt 1"));
        assertEquals(0, position(member));
    }

    @Test
    @DisplayName("doubles its backoff up to the longest, also after very many attempts")
    void doubling() {
        FailurePolicy policy = FailurePolicy.stop().withAttempts(Integer.MAX_VALUE);

        assertEquals(
                List.of(100L, 200L, 400L, 10_000L, 10_000L),
                Stream.of(1, 2, 3, 8, 1_000_000)
                        .map(attempts -> policy.backoffAfter(attempts, new IOException())
                                .orElseThrow()
                                .toMillis())
                        .toList());
    }

    @Test
    @DisplayName("hands out further records of a key before the acknowledgement, and commits only acknowledged ones")
    void producing() throws Exception {
        GroupConsumer member = join("aaa", config.withFailurePolicy(FailurePolicy.skip()));
        List<CompletableFuture<Void>> sent = new CopyOnWriteArrayList<>();
        FutureTask<Void> run = inBackground(
                member,
                own -> own.runProducing(record -> {
                    sent.add(new CompletableFuture<>());
                    handled.add(record.offset());
                    return sent.get(sent.size() - 1);
                }));
        assertEquals(List.of(0L, 1L, 2L), nextHandled(3));

        sent.get(2).complete(null);
        sent.get(1).completeExceptionally(new IllegalStateException("no answer"));
        member.commit();
        assertFalse(run.isDone());
        sent.get(0).complete(null);

        assertInstanceOf(
                IllegalStateException.class,
                assertThrows(ExecutionException.class, run::get).getCause());
        member.close();
        assertEquals(List.of("commit 0@1", "leave"), events);
    }

    @ParameterizedTest(name = "{0} batches of {1} records of {2} bytes")
    @CsvSource({"24, 500, 1, 10500", "40, 1, 1000000, 34"})
    @DisplayName("holds a limited number and size of unfinished records")
    void memory(int count, int records, int valueBytes, int most) throws Exception {
        for (int batch = 0; batch < count; batch++) {
            appendKeys("a".repeat(records), valueBytes);
        }
        GroupConsumer member = join("a", config.withCommitInterval(MOMENT));
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        AtomicInteger unfinished = new AtomicInteger();
        CountDownLatch nearlyFull = new CountDownLatch(1);
        inBackground(
                member,
                own -> own.runProducing(record -> {
                    if (unfinished.incrementAndGet() == most * 9 / 10) {
                        nearlyFull.countDown();
                    }
                    return acknowledged;
                }));

        nearlyFull.await();
        awaitIdle();
        int held = unfinished.get();
        acknowledged.complete(null);

        assertTrue(held <= most, held + " records");
        awaitEvent("commit 0@" + (count * records + 1));
    }

    @Test
    @DisplayName("refuses to run batches, instead of ignoring its policy")
    void batches() {
        GroupConsumer member = join("a", config.withFailurePolicy(FailurePolicy.skip()));

        assertThrows(IllegalStateException.class, () -> member.runBatches(records -> member.stop()));
    }
}
