/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.sweep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.replication.base.DirectoryShelf;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Shelf;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("Compaction")
class SweepTest {
    private static final Path DIRECTORY = Path.of("/data/bases/1");
    private static final long ALL = Long.MAX_VALUE;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final Shelf shelf = new DirectoryShelf(disk, DIRECTORY);
    private final Builder builder = new Builder(shelf, PackLimits.DEFAULT);
    private final History log = new History();

    @Test
    @DisplayName("leaves out of a new pack what that pack replaces, and keeps the bytes of an untouched batch")
    void packDropsWhatItReplaces() {
        builder.pack(log.append("a=1", "b=1", "=x").append("a=2", "c=1"));

        assertEquals(List.of(1L, 2L, 3L, 4L), builder.offsets());
        assertEquals(log.read(3, 0).get(0), builder.batches().get(1));
    }

    @Test
    @DisplayName("removes a tombstone only after a sweep has removed the values before it, and then moves the horizon")
    void tombstoneGoesInTheSecondSweep() {
        builder.pack(log.append("a=secret", "b=1")).pack(log.append("a", "c=1"));
        assertFalse(builder.manifest().hasTombstoneBefore(ALL));

        assertEquals(List.of(1L, 2L, 3L), builder.sweep(ALL).offsets());
        assertEquals(0, builder.manifest().horizon());
        for (String name : shelf.list()) {
            assertFalse(new String(disk.contents(shelf.pathOf(name)), StandardCharsets.ISO_8859_1).contains("secret"));
        }
        assertTrue(builder.manifest().hasTombstoneBefore(ALL));

        assertEquals(List.of(1L, 3L), builder.sweep(ALL).offsets());
        assertEquals(3, builder.manifest().horizon());
    }

    @Test
    @DisplayName("keeps a tombstone that is the last record or follows an undecodable batch, and asks no sweep for it")
    void someTombstonesStay() {
        builder.pack(log.append("a", "b")).sweep(ALL).sweep(ALL);
        assertEquals(List.of(1L), builder.offsets());
        assertFalse(builder.manifest().hasTombstoneBefore(ALL));

        builder.pack(log.appendUndecodable("c").append("c", "d=1")).sweep(ALL).sweep(ALL);
        assertEquals(List.of(3L, 4L, 5L), builder.offsets());
        assertFalse(builder.manifest().hasTombstoneBefore(ALL));
    }

    @Test
    @DisplayName("joins small packs, and does not rewrite a large one that loses nothing")
    void joinsSmallPacks() {
        Builder small = new Builder(shelf, new PackLimits(1 << 20, 8, 128, 100));
        Pack large =
                small.pack(log.append("a=1", "b=1", "c=1")).manifest().packs().get(0);
        for (int i = 0; i < 5; i++) {
            small.pack(log.append("k" + i + "=1"));
        }

        List<Pack> packs = small.sweep(0).manifest().packs();

        assertEquals(List.of(3, 5), packs.stream().map(Pack::keys).toList());
        assertEquals(large, packs.get(0));
    }

    @Test
    @DisplayName("refuses to go on with a sweep if the manifest of one of its steps was not used")
    void skippedStepIsNoticed() {
        Builder small = new Builder(shelf, new PackLimits(1 << 20, 2, 128, 100));
        small.pack(log.append("a=1", "b=1")
                .append("c=1", "d=1")
                .append("e=1", "f=1")
                .append("a", "e"));
        Sweep sweep = small.newSweep(0, 0);
        try (Step unused = sweep.nextStep(small.nextName())) {
            while (!unused.isDone()) {
                unused.work();
            }
        }

        assertThrows(IllegalStateException.class, () -> small.take(sweep::nextStep));
    }

    @Test
    @DisplayName("makes no pack from a log that skips a batch, or that changes between the two passes")
    void wrongInputIsNoticed() {
        log.append("a=1").append("a=2").append("b=1");
        History other = new History().append("c=1").append("a=2").append("b=1");
        int[] reads = {0};

        assertThrows(IllegalStateException.class, () -> builder.pack((offset, max) -> log.read(offset + 1, max), 0, 3));
        assertThrows(
                IllegalStateException.class,
                () -> builder.pack((offset, max) -> (reads[0]++ == 0 ? log : other).read(offset, max), 0, 3));
        assertEquals(List.of(), shelf.list());
    }

    @Test
    @DisplayName("works in pieces, and a step that is cancelled leaves no file")
    void cancelledStepLeavesNothing() {
        for (int i = 0; i < 100; i++) {
            log.append("k" + i + "=" + "v".repeat(1_000));
        }
        try (Step step = new PackStep(shelf, builder.nextName(), log, 0, 100, new PackLimits(1 << 20, 100, 2, 5_000))) {
            while (shelf.list().isEmpty()) {
                assertTrue(step.work() < 10_000);
            }
            assertFalse(step.isDone());
        }

        assertEquals(List.of(), shelf.list());
        assertEquals(0, disk.openHandles());
    }

    @Test
    @DisplayName("reports a full disk as a shortage, and works again when there is room")
    void fullDisk() {
        builder.pack(log.append("a=1", "b=1")).pack(log.append("a=2"));
        List<String> before = shelf.list();
        disk.injectNoSpace(SimulatedDisk.Operation.WRITE, path -> true);

        assertThrows(DiskFullException.class, () -> builder.sweep(0));
        assertEquals(before, shelf.list());

        disk.heal();
        assertEquals(List.of(1L, 2L), builder.sweep(0).offsets());
    }

    @ParameterizedTest
    @EnumSource(CrashPolicy.class)
    @DisplayName("loses no key and brings none back if the power fails at any file operation")
    void crashAtEachOperation(CrashPolicy policy) {
        PackLimits limits = new PackLimits(1 << 20, 3, 2, 100);
        log.append("a=1", "b=1", "c=1")
                .append("d=1", "a", "e=1")
                .append("b=2", "f=1")
                .append("d", "c=2", "g=1");
        for (int operation = 1; ; operation++) {
            SimulatedDisk failing = new SimulatedDisk(operation);
            failing.setCrashPolicy(policy);
            Builder first = new Builder(new DirectoryShelf(failing, DIRECTORY), limits);
            failing.crashAfter(operation);
            try {
                first.pack(log, 0, 6).pack(log).sweep(ALL).sweep(ALL);
                assertTrue(operation > 50, "operations: " + operation);
                return;
            } catch (SimulatedCrash crash) {
                Builder second = new Builder(new DirectoryShelf(failing.reopen(), DIRECTORY), limits);

                long floor = second.manifest().floor();
                assertFalse(first.manifest().isNewerThan(second.manifest()), "operation " + operation);
                assertEquals(table(log.items(), floor), table(second.items(), floor), "operation " + operation);
                assertEquals(
                        List.of(5L, 6L, 7L, 9L, 10L),
                        second.pack(log).sweep(ALL).sweep(ALL).offsets());
                assertEquals(
                        second.manifest().files().size() + 1,
                        second.base().shelf().list().size());
            }
        }
    }

    private static Map<String, Long> table(List<History.Item> items, long floor) {
        Map<String, Long> table = new TreeMap<>();
        items.stream()
                .filter(item -> item.offset() < floor)
                .forEach(item -> table.compute(item.key(), (key, older) -> item.isTombstone() ? null : item.offset()));
        return table;
    }

    @Test
    @Tag("tables")
    @DisplayName("handles a million keys in a heap that is smaller than their hashes")
    void memoryIsFixed(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process run = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx14m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        CompactionRun.class.getName(),
                        directory.resolve("base").toString(),
                        "1000000",
                        "1",
                        "none",
                        "50000")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertEquals(0, run.waitFor(), Files.readString(output));
            assertTrue(Files.readString(output).contains("1000000 records are left"), Files.readString(output));
        } finally {
            run.destroyForcibly();
        }
    }
}
