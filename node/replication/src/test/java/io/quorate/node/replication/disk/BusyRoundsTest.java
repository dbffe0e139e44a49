/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.Journal;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.io.DeviceCounters;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.ParallelExecutor;
import io.quorate.node.testing.TimedLoop;
import io.quorate.raft.Persist;
import io.quorate.raft.Prng;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A node whose rounds are large")
class BusyRoundsTest {
    private static final Path ROOT = Path.of("/data");
    private static final int KIB = 1 << 10;
    private static final int TICK_MILLIS = 100;
    private static final int STALL_TICKS = 4;

    /** Its rounds count as large from 16 KiB on. */
    private static final LogStoreConfig SMALL = new LogStoreConfig(64 * KIB, 0, 4096).asOneOf(4);

    private static final LogStoreConfig LARGE = new LogStoreConfig(4096 * KIB, 1024 * KIB, 16 * KIB).asOneOf(100);

    /** Its journal grows to 8 MiB. */
    private static final LogStoreConfig LONG_LAPS = new LogStoreConfig(16 << 20, 0, 16 * KIB).asOneOf(100);

    /** Runs the rounds at once, and hands the work on segments to these writers. */
    private record Flush(Executor writers) implements ParallelExecutor {
        @Override
        public void execute(Runnable round) {
            round.run();
        }

        @Override
        public int threads() {
            return 16;
        }

        @Override
        public <T> Supplier<T> ahead(Supplier<T> work) {
            CompletableFuture<T> result = CompletableFuture.supplyAsync(work, writers);
            return () -> {
                try {
                    return result.join();
                } catch (CompletionException failure) {
                    if (failure.getCause() instanceof Error error) {
                        throw error;
                    }
                    throw (RuntimeException) failure.getCause();
                }
            };
        }
    }

    /** The segments are written either before the journal, or after it is forced. */
    private static Executor flush(boolean segmentsFirst) {
        return segmentsFirst ? new Flush(Runnable::run) : Runnable::run;
    }

    /** The logs of a node with a journal. */
    private static final class Node {
        final SimulatedDisk disk;
        final LogStoreConfig config;
        final Journal journal;
        final TimedLoop loop = new TimedLoop();
        final List<Throwable> fatal = new ArrayList<>();
        final Queue<Runnable> settling = new ConcurrentLinkedQueue<>();
        final GroupCommit commit;
        final List<Log> logs;
        long storedBytes;

        Node(long seed, LogStoreConfig config, int count, Executor flush) {
            this.disk = new SimulatedDisk(seed);
            this.config = config;
            disk.setDirectBlockBytes(config.equals(SMALL) ? 512 : 4096);
            journal = journalOn(disk);
            journal.start();
            commit = new GroupCommit(
                    new GuardedLoop(loop, fatal::add), flush, config.segmentBytes(), () -> {}, () -> {});
            logs = IntStream.range(0, count)
                    .mapToObj(group -> new Log(this, group))
                    .toList();
            logs.forEach(Log::vote);
            flush();
        }

        Journal journalOn(SimulatedDisk on) {
            DataDirectory.open(on, ROOT, "test", 1, 42).close();
            return Journal.open(
                    on, ROOT, config, settling::add, WriteBuffer.of(on, ROOT, config, config.segmentBytes() / 8));
        }

        LogStore open(Journal in, SimulatedDisk on, int group) {
            return in.openLog(on, new StoreIdentity("test", 1, group), config, Runnable::run);
        }

        /** Watches the disk as a device that writes this many bytes per second. */
        DiskWatch watch(long bytesPerSecond) {
            Disk counted = (Disk) Proxy.newProxyInstance(
                    Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                        long millis = 1000 * disk.writtenBytes() / bytesPerSecond;
                        return method.getName().equals("counters")
                                ? Optional.of(new DeviceCounters(
                                        "7:0", 0, disk.writtenBytes(), disk.operations(), millis, millis))
                                : method.invoke(disk, arguments);
                    });
            NodeId self = new NodeId(1);
            DiskLimits limits = new DiskLimits(STALL_TICKS, 64 << 20, 64 << 20, 1000);
            DiskSpace space = new DiskSpace(
                    self,
                    new GuardedLoop(loop, fatal::add),
                    Runnable::run,
                    counted,
                    ROOT,
                    limits,
                    ReplicaObserver.NONE);
            space.start(level -> {});
            return new DiskWatch(self, commit, journal::progress, limits, TICK_MILLIS, space, ReplicaObserver.NONE);
        }

        /** One round for all logs in each tick. */
        void load(DiskWatch watch, int seconds, int bytes) {
            for (int tick = 0; tick < seconds * 1000 / TICK_MILLIS; tick++) {
                watch.space().handedOver((long) logs.size() * bytes);
                round(logs.size(), bytes);
                loop.pass(Duration.ofMillis(TICK_MILLIS));
                watch.tick();
            }
        }

        void flush() {
            commit.kick();
            loop.runAll();
            while (!settling.isEmpty() && !disk.isDown()) {
                try {
                    settling.remove().run();
                } catch (SimulatedCrash crash) {
                    fatal.add(crash);
                }
            }
        }

        /** Each of the first logs gets one entry of this size. */
        void round(int count, int bytes) {
            logs.subList(0, count).forEach(log -> log.append(bytes));
            flush();
        }

        /** Flushes so many rounds without a pause. While each is forced, the arrivals for the next one are queued. */
        void busyRounds(int count, Runnable arrivals) {
            Log light = logs.get(logs.size() - 1);
            int last = light.entries.size() + count;
            Runnable next = () -> {
                light.append(100);
                arrivals.run();
            };
            disk.inject(Operation.FORCE, path -> {
                int sent = light.entries.size();
                if (sent < last && !light.store.read(sent, sent, KIB).isEmpty()) {
                    loop.runAll();
                    next.run();
                }
                return false;
            });
            next.run();
            flush();
        }

        /** Cuts the power, and checks that each log still has what was reported as durable, and nothing but its own entries. */
        void assertReportedSurvives(String what) {
            if (!disk.isDown()) {
                disk.crash();
            }
            SimulatedDisk next = disk.reopen();
            next.heal();
            Journal recovered = journalOn(next);
            for (Log log : logs) {
                LogStore store = open(recovered, next, log.group);
                List<LogEntry> found = store.read(1, Long.MAX_VALUE, Integer.MAX_VALUE);
                assertEquals(Optional.empty(), store.damage(), what);
                assertTrue(found.size() >= log.reported().size(), what);
                assertEquals(log.entries.subList(0, found.size()), found, what);
                assertTrue(store.hardState().term() >= log.reportedTerm(), what);
                assertTrue(
                        found.stream()
                                .allMatch(entry ->
                                        entry.term() <= store.hardState().term()),
                        what);
            }
        }
    }

    private static final class Log implements GroupCommit.Target {
        final Node node;
        final int group;
        final LogStore store;
        final List<Persist> persists = new ArrayList<>();
        final List<LogEntry> entries = new ArrayList<>();
        final List<String> troubles = new ArrayList<>();
        long term;
        int persisted;

        Log(Node node, int group) {
            this.node = node;
            this.group = group;
            this.store = node.open(node.journal, node.disk, group);
        }

        void vote() {
            add(Optional.of(new HardState(++term, Optional.empty())), List.of());
        }

        void append(int bytes) {
            byte[] payload = new byte[bytes];
            Arrays.fill(payload, (byte) (31 * group + entries.size() + 1));
            EntryId id = new EntryId(term, entries.size() + 1);
            entries.add(new LogEntry(id, EntryType.RECORDS, entries.size(), 1, 0, Payload.wrap(payload)));
            node.storedBytes += bytes;
            add(Optional.empty(), List.of(entries.get(entries.size() - 1)));
        }

        private void add(Optional<HardState> state, List<LogEntry> more) {
            persists.add(new Persist(persists.size() + 1, state, OptionalLong.empty(), more));
            node.commit.add(this, persists.get(persists.size() - 1));
        }

        List<LogEntry> reported() {
            return persists.subList(0, persisted).stream()
                    .flatMap(persist -> persist.entries().stream())
                    .toList();
        }

        long reportedTerm() {
            return persists.subList(0, persisted).stream()
                    .filter(persist -> persist.hardState().isPresent())
                    .count();
        }

        @Override
        public LogStore store() {
            return store;
        }

        @Override
        public void onPersisted(long sequence) {
            assertEquals(++persisted, sequence);
        }

        @Override
        public void onHardStatePersisted(long sequence) {}

        @Override
        public void onDiskFull(DiskFullException full) {
            troubles.add("no room");
        }

        @Override
        public void onStorageFailed(StorageException fault) {
            troubles.add("failed");
        }

        @Override
        public void onRefused(RuntimeException refusal) {
            throw refusal;
        }
    }

    @ParameterizedTest(name = "{0} logs with {1} KiB a round, after {2} with {3} bytes: at most {4}")
    @CsvSource({
        "12, 256, 0, 0, 1.03",
        "12, 32, 0, 0, 1.15",
        "12, 32, 12, 1000, 1.15",
        "12, 32, 1, 1000, 1.15",
        "40, 32, 40, 300, 1.15",
        // Every other batch goes to the journal, which halves the operations. This small journal has frequent
        // checkpoints.
        "24, 16, 0, 0, 1.9"
    })
    @DisplayName("writes most bytes once, whatever load came before")
    void bytesPerByte(int logs, int kibibytes, int earlierLogs, int earlierBytes, double limit) {
        Node node = new Node(1, LARGE, logs, flush(true));
        for (int round = 0; round < 70; round++) {
            node.round(earlierLogs, earlierBytes);
        }
        // The logs get their files, and the journal its size.
        for (int round = 0; round < 1024 / kibibytes; round++) {
            node.round(logs, kibibytes * KIB);
        }
        long written = node.disk.writtenBytes();
        long stored = node.storedBytes;

        while (node.storedBytes - stored < 8 << 20) {
            node.round(logs, kibibytes * KIB);
        }

        double ratio = (double) (node.disk.writtenBytes() - written) / (node.storedBytes - stored);
        assertTrue(ratio <= limit, ratio + " bytes per byte");
    }

    @ParameterizedTest(
            name =
                    "{0} logs with {1} KiB a round, on {2} MiB/s: at most {3} operations per MiB, and {4} bytes per byte")
    @CsvSource({"32, 8, 300, 40, 2.5", "8, 32, 300, 20, 2.5", "8, 32, 3, 70, 1.15", "2, 128, 300, 20, 1.15"})
    @DisplayName("saves operations on a disk with headroom, and bytes on a volume that is short of them")
    void headroom(int logs, int kibibytes, long mebibytesPerSecond, int maxOperations, double maxBytes) {
        Node node = new Node(1, LONG_LAPS, logs, flush(true));
        DiskWatch watch = node.watch(mebibytesPerSecond << 20);
        node.load(watch, 7, kibibytes * KIB);
        long operations = node.disk.operations();
        long written = node.disk.writtenBytes();
        long stored = node.storedBytes;

        node.load(watch, 3, kibibytes * KIB);

        stored = node.storedBytes - stored;
        operations = (node.disk.operations() - operations) * KIB * KIB / stored;
        double bytes = (double) (node.disk.writtenBytes() - written) / stored;
        assertTrue(operations <= maxOperations && bytes <= maxBytes, operations + " operations, " + bytes + " bytes");
    }

    @Test
    @DisplayName("writes batches of 16 KiB once and several at a time, if they keep arriving")
    void joinsBatches() {
        Node node = new Node(1, LARGE, 25, flush(true));
        Runnable batches = () -> node.logs.subList(0, 24).forEach(log -> log.append(16 * KIB));
        // The logs get their files, and the journal its size.
        for (int round = 0; round < 16; round++) {
            node.round(24, 16 * KIB);
        }
        long written = node.disk.writtenBytes();
        long stored = node.storedBytes;

        node.busyRounds(24, batches);

        double ratio = (double) (node.disk.writtenBytes() - written) / (node.storedBytes - stored);
        assertTrue(ratio <= 1.15, ratio + " bytes per byte");
        node.logs.forEach(log -> assertEquals(log.entries, log.reported()));
    }

    @ParameterizedTest(name = "{0} KiB, with a vote: {1}, with headroom: {2}: {3} rounds")
    @CsvSource({
        "4, false, false, 0",
        "16, false, false, 2",
        "64, false, false, 0",
        "16, true, false, 0",
        "16, false, true, 0"
    })
    @DisplayName("defers a small batch for two rounds at most, and no vote, tiny batch or large one")
    void deferral(int kibibytes, boolean votes, boolean hasHeadroom, int rounds) {
        Node node = new Node(1, LARGE, 3, flush(true));
        node.commit.setHeadroom(hasHeadroom);
        Log log = node.logs.get(0);
        Log heavy = node.logs.get(1);
        if (votes) {
            log.vote();
        }
        log.append(kibibytes * KIB);
        List<Integer> passed = new ArrayList<>();

        node.busyRounds(8, () -> {
            heavy.append(300 * KIB);
            if (log.reported().isEmpty()) {
                passed.add(heavy.reported().size());
            }
        });

        assertEquals(rounds, Collections.max(passed), "batches of the heavy log that were reported earlier");
    }

    @ParameterizedTest(name = "{0} logs, with headroom: {1}: rounds of {2}")
    @CsvSource({"23, false, '[23]'", "30, false, '[10, 20]'", "90, false, '[30, 20, 40]'", "30, true, '[30]'"})
    @DisplayName("lets many logs with small batches take turns, and says whether its disk is busy")
    void turns(int logs, boolean hasHeadroom, String rounds) {
        Node node = new Node(1, LARGE, logs, flush(true));
        node.commit.setHeadroom(hasHeadroom);
        List<Integer> flushed = new ArrayList<>();
        node.commit.watch(new ReplicaObserver() {
            @Override
            public void onFlushed(int groups, long sizeBytes, long nanos) {
                flushed.add(groups);
            }
        });

        node.round(logs, 32 * KIB);

        assertEquals(rounds, flushed.toString());
        assertEquals(!hasHeadroom, node.commit.isDiskBusy());
        node.logs.forEach(log -> assertEquals(log.entries, log.reported()));
    }

    @Test
    @DisplayName("stops deferring when few bytes arrive, however many were deferred")
    void calmAfterBurst() {
        Node node = new Node(1, LARGE, 10, flush(true));
        for (int round = 0; round < 8; round++) {
            node.round(3, 100 * KIB);
        }
        List<Long> unreported = new ArrayList<>();

        node.busyRounds(12, () -> {
            unreported.add(node.logs.stream()
                    .filter(log -> log.reported().size() < log.entries.size())
                    .count());
            int first = unreported.size() % 3 * 3;
            node.logs.subList(first, first + 3).forEach(log -> log.append(16 * KIB));
        });

        // The three batches that are being forced, and the light log.
        assertEquals(4, unreported.get(unreported.size() - 1));
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"nothing", "seal", "close", "release"})
    @DisplayName("writes a small batch without a further kick, and before what follows it")
    void afterSmallBatch(String job) {
        Node node = new Node(1, LARGE, 2, flush(true));
        Log log = node.logs.get(0);
        node.logs.get(1).append(300 * KIB);
        log.append(16 * KIB);
        List<List<LogEntry>> reportedAtEnd = new ArrayList<>();
        Runnable onEnd = () -> reportedAtEnd.add(log.reported());

        switch (job) {
            case "seal" -> node.commit.seal(log);
            case "close" -> node.commit.close(log, onEnd);
            case "release" -> node.commit.release(log, onEnd);
            default -> {}
        }
        node.flush();

        if (reportedAtEnd.isEmpty()) {
            onEnd.run();
            assertEquals(job.equals("seal") ? 2 : 1, log.store.segments().size());
        }
        assertEquals(List.of(log.entries), reportedAtEnd);
        node.assertReportedSurvives(job);
    }

    @Test
    @DisplayName("does not take its disk for stalled while the journal grows piece by piece")
    void growthIsProgress() {
        Node node = new Node(1, LONG_LAPS, 40, flush(true));
        DiskWatch watch = node.watch(1 << 20);
        List<Long> stepsAtTicks = new ArrayList<>();
        node.disk.beforeEachChange(() -> {
            // A tick passes for each MiB.
            if (node.commit.isRunning() && node.disk.writtenBytes() >> 20 > stepsAtTicks.size()) {
                stepsAtTicks.add(node.commit.steps());
                watch.tick();
                assertFalse(watch.isStalled());
            }
        });

        node.round(40, 20 * KIB);

        assertEquals(List.of(), node.fatal);
        assertTrue(
                stepsAtTicks.stream().anyMatch(step -> Collections.frequency(stepsAtTicks, step) > STALL_TICKS),
                stepsAtTicks::toString);
    }

    @Test
    @DisplayName("writes zeros ahead of a log only while it is alone")
    void zeros() {
        Node node = new Node(1, LARGE, 8, flush(true));
        Path segment = ROOT.resolve("groups/0/00000000000000000001.log");
        for (int round = 0; round < 40; round++) {
            node.round(8, 32 * KIB);
        }
        assertTrue(node.disk.contents(segment).length < 41 * 32 * KIB);

        for (int round = 0; round < 40; round++) {
            node.round(1, 100);
        }

        assertTrue(node.disk.contents(segment).length > 42 * 32 * KIB);
    }

    @Test
    @DisplayName("keeps out of the journal while rounds are only half as large, and returns to it when they are small")
    void changingRounds() {
        Node node = new Node(1, LARGE, 8, flush(true));
        LogStore first = node.logs.get(0).store;
        node.round(4, 32 * KIB);
        assertTrue(first.youngBytes() > 0, "a node that is not busy yet");

        node.round(8, 32 * KIB);
        for (int round = 0; round < 20; round++) {
            node.round(4, 32 * KIB);
            assertEquals(0, first.youngBytes());
        }

        for (int round = 0; round < 4; round++) {
            node.round(2, 32 * KIB);
        }
        assertTrue(first.youngBytes() > 0);
    }

    @Test
    @DisplayName("writes young and new entries at once, and forces no segment before it has written all")
    void order() {
        Node node = new Node(1, LARGE, 3, flush(true));
        node.round(3, 100 * KIB);
        node.round(3, 100);
        List<Operation> seen = new ArrayList<>();
        for (Operation operation : List.of(Operation.WRITE, Operation.FORCE)) {
            node.disk.inject(operation, path -> path.toString().endsWith(".log") && !seen.add(operation));
        }

        node.round(3, 100 * KIB);

        assertEquals("[WRITE, WRITE, WRITE, FORCE, FORCE, FORCE]", seen.toString());
    }

    @Test
    @DisplayName("counts as stalled until the hung round goes on, although the background renews the journal")
    void renewalDuringStall() {
        Queue<Runnable> rounds = new ConcurrentLinkedQueue<>();
        Node node = new Node(1, SMALL, 1, rounds::add);
        DiskWatch watch = node.watch(Long.MAX_VALUE);
        for (int tick = 0; tick <= STALL_TICKS; tick++) {
            watch.tick();
        }

        node.journal.renew();
        watch.tick();
        assertTrue(watch.isStalled());

        rounds.remove().run();
        watch.tick();
        assertFalse(watch.isStalled());
    }

    @Test
    @DisplayName("reports a vote before it forces the segments of other logs")
    void votesFirst() {
        Node node = new Node(1, SMALL, 3, flush(true));
        node.round(2, 10 * KIB);
        Log voter = node.logs.get(2);
        List<Long> termsAtForces = new ArrayList<>();
        node.disk.inject(Operation.FORCE, path -> {
            node.loop.runAll();
            return path.toString().endsWith(".log") && !termsAtForces.add(voter.reportedTerm());
        });

        voter.vote();
        node.round(2, 10 * KIB);

        assertEquals(List.of(2L, 2L), termsAtForces);
    }

    /** The logs have young entries or none, files or none; one has a new term, and one is deferred. The last round starts new segments. */
    private static void story(Node node) {
        node.round(3, 200);
        node.logs.get(1).vote();
        node.logs.get(3).append(100);
        node.round(3, 7 * KIB);
        node.logs.get(0).append(100);
        node.logs.get(3).vote();
        node.flush();
        node.logs.get(3).append(KIB);
        node.round(3, 6 * KIB);
        node.round(4, 20 * KIB);
        node.round(2, 40 * KIB);
    }

    @ParameterizedTest(name = "segments first: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("keeps all that it has reported, after a power failure in any operation")
    void crashEverywhere(boolean segmentsFirst) {
        for (CrashPolicy policy : List.of(CrashPolicy.LOSE_ALL, CrashPolicy.TEAR_512)) {
            boolean hasCrashed = true;
            for (int operation = 1; hasCrashed; operation++) {
                Node node = new Node(operation, SMALL, 4, flush(segmentsFirst));
                node.disk.setCrashPolicy(policy);
                node.disk.crashAfter(operation);
                // Reports that are under way when the power fails may have left the node.
                node.disk.beforeEachChange(node.loop::runAll);

                story(node);

                hasCrashed = node.disk.isDown();
                assertTrue(node.fatal.stream().allMatch(SimulatedCrash.class::isInstance), node.fatal::toString);
                node.disk.beforeEachChange(() -> {});
                node.assertReportedSurvives(policy + " in operation " + operation);
            }
        }
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"WRITE", "FORCE"})
    @DisplayName("stops only the log whose segment fails, for good, and reports nothing of its round")
    void failedSegment(Operation operation) {
        Node node = new Node(1, SMALL, 3, flush(true));
        node.round(3, 8 * KIB);
        node.disk.injectOnce(operation, path -> path.toString().matches(".*/groups/1/.*\\.log"));

        node.round(3, 8 * KIB);
        node.round(3, 8 * KIB);

        assertEquals(
                List.of(3, 1, 3),
                node.logs.stream().map(log -> log.reported().size()).toList());
        assertEquals(List.of("failed"), node.logs.get(1).troubles);
        node.assertReportedSurvives("after the fault");
    }

    @Test
    @DisplayName("serves young entries while the disk has no room for the new ones, and writes all when it has")
    void fullDisk() {
        for (int freeKibibytes = 0; freeKibibytes < 130; freeKibibytes += 3) {
            Node node = new Node(1, SMALL, 3, flush(true));
            node.round(3, 8 * KIB);
            node.round(3, 200);
            node.disk.leaveFree((long) freeKibibytes * KIB);

            node.round(3, 30 * KIB);
            node.round(3, 30 * KIB);

            assertFalse(node.logs.stream().allMatch(log -> log.troubles.isEmpty()));
            for (Log log : node.logs) {
                assertEquals(log.reported(), log.store.read(1, log.reported().size(), Integer.MAX_VALUE));
            }
            node.disk.limitCapacity(Long.MAX_VALUE);
            node.commit.retry();
            node.flush();
            node.logs.forEach(log -> assertEquals(log.entries, log.reported()));
            node.assertReportedSurvives(freeKibibytes + " KiB");
        }
    }

    @Test
    @DisplayName("with real threads as writers, reports each persist once and loses none")
    void realThreads() {
        ExecutorService writers = Executors.newFixedThreadPool(4);
        try {
            Node node = new Node(1, SMALL, 8, new Flush(writers));
            Prng random = new Prng(1);
            for (int round = 0; round < 100; round++) {
                for (Log log : node.logs) {
                    if (random.nextInt(8) == 0) {
                        log.vote();
                    }
                    log.append(1 + random.nextInt(random.nextInt(2) == 0 ? 500 : 12 * KIB));
                }
                node.flush();
            }

            assertEquals(List.of(), node.fatal);
            node.logs.forEach(log -> assertEquals(log.entries, log.reported()));
            node.assertReportedSurvives("at the end");
        } finally {
            writers.shutdown();
        }
    }
}
