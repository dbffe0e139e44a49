/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.Finding.Severity;
import io.quorate.logstore.LogInspection.Progress;
import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.Headers;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.Prng;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that {@code log verify} and the next start agree on whether a log is damaged. */
@Tag("tables")
@DisplayName("An inspection and the next start agree")
class SameVerdictTest {
    private static final Path DIRECTORY = Path.of("/data/groups/7");
    private static final LogStoreConfig CONFIG = new LogStoreConfig(4096 + 4000, 512, 128);
    private static final int MARKED = 94;
    private static final int BEFORE = 100;
    private static final List<LogEntry> ENTRIES = Logs.entries(EntryId.NONE, 0, 1, 150, 200);
    private static final int ROTS = 20;

    /** A cleanly closed log with the entries up to {@link #MARKED}. */
    private static final SimulatedDisk WRITTEN = written();

    /** An operation that the power failure interrupts. */
    private enum Work {
        APPEND(store -> {
            store.append(ENTRIES.subList(BEFORE, BEFORE + 5));
            store.force();
        }),
        ROLL(store -> {
            store.append(ENTRIES.subList(BEFORE, ENTRIES.size()));
            store.force();
        }),
        SEAL(LogStore::sealActiveSegment),
        CUT(store -> store.truncateSuffix(BEFORE - 2)),
        CUT_OVER_SEVERAL_SEGMENTS(store -> store.truncateSuffix(45)),
        SNAPSHOT(store -> store.saveSnapshot(snapshotAt(80))),
        TRIM(store -> {
            while (store.trimPrefix(60)) {
                assertTrue(store.firstIndex() <= 60);
            }
        }),
        REPLACE(store -> store.resetTo(new Snapshot(new EntryId(1, 70), 500, Payload.EMPTY, Payload.EMPTY))),
        REPLACE_BY_OTHERS(store -> store.resetTo(new Snapshot(new EntryId(2, 70), 500, Payload.EMPTY, Payload.EMPTY)));

        final Consumer<LogStore> work;

        Work(Consumer<LogStore> work) {
            this.work = work;
        }
    }

    private static Snapshot snapshotAt(int index) {
        LogEntry last = ENTRIES.get(index - 1);
        return new Snapshot(last.id(), last.nextOffset(), Payload.EMPTY, Payload.EMPTY);
    }

    private static SimulatedDisk written() {
        SimulatedDisk disk = new SimulatedDisk(0);
        try (LogStore store = Logs.open(disk, DIRECTORY, CONFIG)) {
            store.putHardState(new HardState(2, Optional.empty()));
            appendEach(store, ENTRIES.subList(0, MARKED));
            store.saveSnapshot(snapshotAt(60));
        }
        return disk;
    }

    /** Flushes each entry alone, so that an interrupted cut can leave later flushes after a hole. */
    private static void appendEach(LogStore store, List<LogEntry> entries) {
        for (LogEntry entry : entries) {
            store.append(List.of(entry));
            store.force();
        }
    }

    /** Opens the log and appends some entries that no mark covers yet. */
    private static LogStore storeOn(SimulatedDisk disk) {
        LogStore store = Logs.open(disk, DIRECTORY, CONFIG);
        appendEach(store, ENTRIES.subList(MARKED, BEFORE));
        return store;
    }

    /** Returns whether the power failed before the work was done. */
    private static boolean interrupt(SimulatedDisk disk, LogStore store, Work what, int at) {
        disk.crashAfter(at);
        try {
            what.work.accept(store);
            disk.crash();
            return false;
        } catch (SimulatedCrash failed) {
            return true;
        }
    }

    private static LogReport inspect(SimulatedDisk disk) throws IOException {
        return new LogInspection(disk, DIRECTORY, Logs.IDENTITY).verify(Progress.NONE);
    }

    private static List<Finding> damageIn(LogReport report) {
        return report.findings().stream()
                .filter(finding -> finding.severity() == Severity.DAMAGE)
                .toList();
    }

    static Stream<Arguments> works() {
        return Arrays.stream(Work.values())
                .flatMap(work -> Arrays.stream(CrashPolicy.values()).map(policy -> Arguments.of(work, policy)));
    }

    @ParameterizedTest(name = "{0}, {1}")
    @MethodSource("works")
    @DisplayName("that a power failure during any operation causes no damage")
    void afterALossOfPower(Work what, CrashPolicy policy) throws IOException {
        boolean interrupted = true;
        for (int at = 1; interrupted; at++) {
            SimulatedDisk disk = WRITTEN.snapshot(at);
            disk.setCrashPolicy(policy);
            interrupted = interrupt(disk, storeOn(disk), what, at);
            SimulatedDisk after = disk.reopen();
            String when = "power lost in operation " + at;

            LogReport report = inspect(after);

            assertEquals(List.of(), damageIn(report), when);
            try (LogStore store = Logs.open(after, DIRECTORY, CONFIG)) {
                assertEquals(Optional.empty(), store.damage(), when);
            }
        }
    }

    /** The size up to the last non-zero byte, plus a margin. */
    private static int usedBytes(byte[] segment) {
        int used = segment.length;
        while (used > SegmentHeader.BYTES && segment[used - 1] == 0) {
            used--;
        }
        return Math.min(segment.length, used + 100);
    }

    @ParameterizedTest(name = "{0}, {1}")
    @MethodSource("works")
    @DisplayName("on whether the last segment is damaged, after rot in any of its bytes")
    @SuppressWarnings("EnumOrdinal") // The ordinals only give each case its own seed.
    void afterRot(Work what, CrashPolicy policy) throws IOException {
        Prng random = new Prng(what.ordinal() * 31L + policy.ordinal());
        int damaged = 0;
        for (int round = 0; round < ROTS; round++) {
            SimulatedDisk disk = WRITTEN.snapshot(round);
            disk.setCrashPolicy(policy);
            interrupt(disk, storeOn(disk), what, 1 + random.nextInt(12));
            SimulatedDisk after = disk.reopen();
            Path last = after.list(DIRECTORY).stream()
                    .filter(name -> name.endsWith(Segment.SUFFIX))
                    .reduce((one, next) -> next)
                    .map(DIRECTORY::resolve)
                    .orElseThrow();
            int position = SegmentHeader.BYTES + random.nextInt(usedBytes(after.contents(last)) - SegmentHeader.BYTES);
            int mask = random.nextInt(2);
            after.rot(last, position, mask == 0 ? 1 + random.nextInt(1500) : 1, mask);

            LogReport report = inspect(after);

            Optional<Damage> found;
            try (LogStore store = Logs.open(after, DIRECTORY, CONFIG)) {
                found = store.damage();
            }
            damaged += found.isPresent() ? 1 : 0;
            assertEquals(
                    found.isPresent(),
                    !damageIn(report).isEmpty(),
                    () -> "the start says " + found + ", the inspection " + report.findings());
        }
        assertTrue(damaged > 0, "nothing was ever damaged");
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"hardstate", "00000000000000000001.log"})
    @DisplayName("that a start repairs the unreadable first block of a file")
    void unreadableBlockIsRepaired(String name) throws IOException {
        SimulatedDisk disk = WRITTEN.snapshot(1);
        assertTrue(disk.spoil(DIRECTORY.resolve(name), 0));

        assertEquals(Optional.empty(), inspect(disk).nextStart().refusal());
        try (LogStore store = Logs.open(disk, DIRECTORY, CONFIG)) {
            assertEquals(Optional.empty(), store.damage());
        }
    }

    @Test
    @DisplayName("on term and vote if one of their copies is unreadable")
    void unreadableCopy() throws IOException {
        SimulatedDisk disk = WRITTEN.snapshot(1);
        assertTrue(disk.spoil(DIRECTORY.resolve(HardStateFile.NAME), 0));

        assertEquals(Optional.of(2L), inspect(disk).newestHardState().map(LogReport.Slot::term));
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"00000000000000000001.log", "00000000000000000001.index"})
    @DisplayName("that no segment is missing if its header or sidecar is unreadable")
    void unreadableHeaderOrSidecar(String name) throws IOException {
        SimulatedDisk disk = WRITTEN.snapshot(1);
        assertTrue(disk.spoil(DIRECTORY.resolve(name), 0));

        LogReport report = inspect(disk);

        assertEquals(
                MARKED,
                report.segments().stream()
                        .mapToLong(LogReport.SegmentReport::verifiedEntries)
                        .sum());
        assertEquals(
                List.of(DIRECTORY.resolve(name)),
                damageIn(report).stream().map(Finding::file).toList());
    }

    @Test
    @DisplayName("that a trimmed log without a snapshot is LOST")
    void lostSnapshot() throws IOException {
        SimulatedDisk disk = WRITTEN.snapshot(1);
        try (LogStore store = Logs.open(disk, DIRECTORY, CONFIG)) {
            assertTrue(store.trimPrefix(60));
        }
        disk.lose(DIRECTORY.resolve(SnapshotFiles.fileName(60)));

        List<Finding> damage = damageIn(inspect(disk));

        assertTrue(damage.stream().anyMatch(finding -> finding.what().startsWith("LOST: ")), damage.toString());
        assertThrows(LostStateException.class, () -> Logs.open(disk, DIRECTORY, CONFIG));
    }

    @Test
    @DisplayName("that a sidecar which contradicts the next segment is wrong, and the segments are right")
    void contradictingSidecar() throws IOException {
        SimulatedDisk disk = WRITTEN.snapshot(1);
        Path sidecar = DIRECTORY.resolve(IndexFile.fileName(1));
        ByteBuffer bytes = ByteBuffer.wrap(disk.contents(sidecar));
        int nextOffsetAt = 80;
        int checksumAt = 112 + 16 * bytes.getInt(104);
        bytes.putLong(nextOffsetAt, bytes.getLong(nextOffsetAt) + 1);
        bytes.putInt(checksumAt, Headers.checksum(bytes.array(), 0, checksumAt));
        disk.plant(sidecar, bytes.array());

        LogReport quick = new LogInspection(disk, DIRECTORY, Logs.IDENTITY).inspect(Progress.NONE);

        assertEquals(
                List.of(sidecar), damageIn(quick).stream().map(Finding::file).toList());
        try (LogStore store = Logs.open(disk, DIRECTORY, CONFIG)) {
            assertEquals(1, store.recoveryReport().rebuiltIndexes());
        }
    }
}
