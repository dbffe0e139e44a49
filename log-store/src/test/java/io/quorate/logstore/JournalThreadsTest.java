/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.io.OpenLogs;
import io.quorate.logstore.sim.Interleaving;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A seed fixes the calls, but not the order of the threads. {@code -Djournal.seeds=N} runs more of them. */
@DisplayName("A journal that several threads use")
class JournalThreadsTest {
    private static final int GROUPS = 4;

    private final ExecutorService threads = Executors.newFixedThreadPool(4);
    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private final Queue<Future<?>> tasks = new ConcurrentLinkedQueue<>();

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
        background.shutdownNow();
    }

    private void beside(Runnable task) {
        tasks.add(threads.submit(task));
    }

    private void awaitTasks() throws Exception {
        while (!tasks.isEmpty()) {
            tasks.remove().get(1, TimeUnit.MINUTES);
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("journal.seeds", 3));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @DisplayName("loses nothing while they start it, settle, renew, read and close idle files")
    void everythingAtOnce(int seed) throws Exception {
        Prng random = new Prng(seed);
        JournaledLogs logs = new JournaledLogs(new SimulatedDisk(seed), new LogStoreConfig(16 << 10, 4096, 256));
        logs.settling = this::beside;
        logs.background = task -> tasks.add(background.submit(task));
        logs.losePower();
        OpenLogs open = new OpenLogs(logs.disk, 2);
        logs.openLogs = Optional.of(open);
        for (int group = 1; group <= GROUPS; group++) {
            logs.vote(group);
            logs.append(group, 2, 300);
        }
        for (int round = 0; round < 500; round++) {
            int group = 1 + random.nextInt(GROUPS);
            LogStore store = logs.store(group);
            switch (random.nextInt(20)) {
                case 0 -> beside(logs.journal::start);
                case 1 -> beside(logs.journal::renew);
                case 2, 3, 4 -> beside(open::closeUnused);
                default -> beside(store::settle);
            }
            switch (random.nextInt(16)) {
                case 0, 1 -> logs.cut(group, logs.entries(group).size());
                case 2, 3 -> logs.vote(group);
                case 4, 5 -> store.append(logs.next(group, 1, 300));
                case 6 -> store.sealActiveSegment();
                default -> logs.append(group, 1, 300);
            }
            logs.append(group, 2, 300);
            logs.force();
            // Only the last entry may still be cut.
            int size = logs.entries(group).size();
            List<LogEntry> committed = logs.entries(group).subList(Math.max(0, size - 8), size - 1);
            beside(() -> assertServes(store, committed));
            if (round % 16 == 0) {
                awaitTasks();
            }
        }
        awaitTasks();

        logs.background = Runnable::run;
        logs.startOn(logs.disk.reopen());
        logs.assertRecovered();
        logs.losePower();
        logs.assertRecovered();
    }

    private static void assertServes(LogStore store, List<LogEntry> entries) {
        long lastIndex = entries.get(entries.size() - 1).index();
        assertEquals(entries, store.read(entries.get(0).index(), lastIndex, 1 << 20));
        for (LogEntry entry : entries) {
            if (entry.recordCount() > 0) {
                assertEquals(entry.index(), store.indexOfOffset(entry.baseOffset()));
            }
        }
    }

    @Test
    @DisplayName("serves young entries while a full disk refuses the entries after them")
    void readsBesideRefusedAppends() throws Exception {
        JournaledLogs logs = JournaledLogs.started(JournaledLogs.SMALL);
        LogStore store = logs.store(1);
        logs.vote(1);
        logs.append(1, 2, 100);
        store.settle();
        logs.append(1, 8, 100);
        logs.force();
        List<LogEntry> committed = logs.entries(1).subList(0, 8);
        List<LogEntry> beyondTheSegment = logs.next(1, 20, 4_000);
        logs.disk.injectNoSpace(Operation.CREATE, path -> true);
        long millis = committed.get(7).timestampMillis();
        long indexOfTime = store.indexOfTimestamp(millis);

        Future<?> writer = threads.submit(() -> {
            for (int attempt = 0; attempt < 1_000; attempt++) {
                assertThrows(DiskFullException.class, () -> store.append(beyondTheSegment));
            }
        });
        while (!writer.isDone()) {
            assertServes(store, committed);
            assertEquals(indexOfTime, store.indexOfTimestamp(millis));
        }

        writer.get();
        assertEquals(Optional.empty(), store.damage());
    }

    @Test
    @DisplayName("lets a vote wait for one piece of an erasure at most")
    void voteDuringErasure() {
        for (int attempt = 0; attempt < 5; attempt++) {
            JournaledLogs logs = withLargeFiles();
            logs.vote(1);
            // Two operations erase the first piece, and two write the round.
            logs.disk.crashAfter(5);

            assertThrows(SimulatedCrash.class, () -> Interleaving.run(logs.disk, logs.journal::renew, 1, logs::force));

            logs.startOn(logs.disk.reopen());
            assertEquals(1, logs.store(1).hardState().term());
        }
    }

    @Test
    @DisplayName("asks for another erasure if a new lap has interrupted one")
    void interruptedErasure() {
        JournaledLogs logs = JournaledLogs.started(JournaledLogs.SMALL);
        logs.losePower();
        // The checkpoint and seven rounds fill the file.
        for (int round = 0; round < 7; round++) {
            logs.vote(1);
            logs.force();
        }
        logs.vote(1);

        Interleaving.run(logs.disk, logs.journal::renew, 1, logs::force);

        assertTrue(logs.journal.mayHoldDeletedRecords());
    }

    /** After a start, all of both files has to be erased. */
    private static JournaledLogs withLargeFiles() {
        JournaledLogs logs = JournaledLogs.started(JournaledLogs.SMALL);
        IntStream.range(0, 400).forEach(logs::store);
        logs.stop();
        logs.losePower();
        return logs;
    }
}
