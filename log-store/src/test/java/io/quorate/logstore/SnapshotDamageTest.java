/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.io.TamperableDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@ParameterizedClass(name = "{0}")
@MethodSource(Place.BASIC)
@DisplayName("A damaged log with snapshots")
@Tag("filesystems")
class SnapshotDamageTest extends AbstractSnapshotTest<TamperableDisk> {
    @RegisterExtension
    static final Disks DISKS = new Disks();

    private final Place place;

    SnapshotDamageTest(Place place) {
        super(DISKS.in(place), TamperableDisk::reopen);
        this.place = place;
    }

    @Test
    @DisplayName("BAD_SNAP: deletes a snapshot with any damaged byte, and uses the previous one")
    void skipsBadSnapshots() {
        store.saveSnapshot(snapshotAt(40));
        store.saveSnapshot(snapshotAt(60));
        store.close();
        byte[] whole = disk.contents(file(60));
        for (int position = 0; position < whole.length; position += Math.min(place.stride(), 13)) {
            disk.plant(file(60), whole);
            disk.corrupt(file(60), position, 1 << position % 8);
            try (LogStore again = Logs.open(disk, DIRECTORY, CONFIG)) {
                assertEquals(Optional.of(snapshotAt(40)), again.latestSnapshot(), "byte " + position);
                assertEquals(1, again.recoveryReport().badSnapshots());
            }
            assertFalse(disk.list(DIRECTORY).contains(SnapshotFiles.fileName(60)));
        }
        for (int size = 0; size < whole.length; size += 7) {
            disk.plant(file(60), Arrays.copyOf(whole, size));
            try (LogStore again = Logs.open(disk, DIRECTORY, CONFIG)) {
                assertEquals(Optional.of(snapshotAt(40)), again.latestSnapshot(), "cut to " + size);
            }
        }
    }

    @Test
    @DisplayName("keeps one that is saved again after it was found to be damaged")
    void savesAgain() {
        store.saveSnapshot(snapshotAt(40));
        store.saveSnapshot(snapshotAt(60));
        disk.corrupt(file(60), 70, 1);
        assertEquals(Optional.of(snapshotAt(40)), store.latestSnapshot());

        store.saveSnapshot(snapshotAt(60));

        assertEquals(Optional.of(snapshotAt(60)), store.latestSnapshot());
        restart();
        assertEquals(Optional.of(snapshotAt(60)), store.latestSnapshot());
    }

    @Test
    @DisplayName(
            "that is trimmed returns no snapshot if the first is damaged, because the next one may skip kept records")
    void doesNotTakeTheSecondForTheFirst() {
        store.saveSnapshot(snapshotAt(60));
        store.saveSnapshot(snapshotAt(80));
        store.saveSnapshot(snapshotAt(110));
        long kept = entry(60).nextOffset();
        assertTrue(store.trimPrefix(60, kept));
        disk.corrupt(file(60), 70, 1);
        assertEquals(Optional.empty(), store.snapshotUpTo(kept));
        store.saveSnapshot(snapshotAt(115));
        restart();
        assertEquals(Optional.empty(), store.snapshotUpTo(kept), "the damaged snapshot still counts as the first");
        assertEquals(Optional.of(snapshotAt(80)), store.snapshotUpTo(entry(80).nextOffset()));

        trim(Long.MAX_VALUE);
        assertFalse(snapshotFiles().contains(SnapshotFiles.fileName(60)), "it is deleted once the log starts after it");
    }

    @Test
    @DisplayName("LOST: that is trimmed is refused if no intact snapshot covers the trimmed entries")
    void needsItsSnapshot() {
        store.saveSnapshot(snapshotAt(60));
        trim(60);
        store.close();
        disk.corrupt(file(60), 70, 1);
        CorruptLogException lost = assertThrows(CorruptLogException.class, () -> Logs.open(disk, DIRECTORY, CONFIG));
        assertTrue(lost.getMessage().contains("LOST"), lost.getMessage());
    }

    @Test
    @DisplayName(
            "MISSING: that is trimmed is damaged if more is gone than was trimmed, and can be replaced by a snapshot")
    void noticesMoreMissing() {
        store.saveSnapshot(snapshotAt(60));
        trim(30);
        Path first = DIRECTORY.resolve(Segment.fileName(store.firstIndex()));
        store.close();
        disk.lose(first);
        LogStore damaged = Logs.open(disk, DIRECTORY, CONFIG);
        Damage missing = damaged.damage().orElseThrow();
        assertEquals(first, missing.file());
        List<LogEntry> fetched = entries.subList((int) missing.firstIndex() - 1, (int) missing.lastIndex());
        assertThrows(IllegalArgumentException.class, () -> damaged.repair(fetched), "the previous entry is unknown");
        damaged.resetTo(snapshotAt(100));
        assertEquals(Optional.empty(), damaged.damage());
        assertEquals(101, damaged.firstIndex());
    }

    @Test
    @DisplayName(
            "that is replaced by a snapshot from before its start continues from that snapshot, also after a restart")
    void startsEarlierThanBefore() {
        for (long index : new long[] {60, 80, 100}) {
            store.saveSnapshot(snapshotAt(index));
        }
        trim(60);
        assertTrue(store.firstIndex() > 21, "it begins at " + store.firstIndex());
        store.resetDamagedTo(snapshotAt(20));
        assertEquals(List.of(SnapshotFiles.fileName(20)), snapshotFiles());
        store.replaceSuffix(entries.subList(20, COUNT));

        restart();

        assertEquals(Optional.empty(), store.damage());
        assertEquals(entries.subList(20, COUNT), store.read(21, COUNT, Integer.MAX_VALUE));
        assertEquals(Optional.of(snapshotAt(20)), store.latestSnapshot());
    }

    @ParameterizedTest(name = "damage of entry {0}, a snapshot of {1}")
    @CsvSource({"26, 40", "26, 26", "40, 54", "54, 54", "26, 100", "100, 110", "119, 120", "2, 3"})
    @DisplayName("that is replaced only at its damaged start keeps all entries after the snapshot")
    void keepsWhatIsBehind(long damaged, long end) {
        openDamaged(damaged);

        assertTrue(store.beginBehind(snapshotAt(end)));

        for (int run = 0; run < 2; run++) {
            assertEquals(Optional.empty(), store.damage());
            assertEquals(end + 1, store.firstIndex());
            assertEquals(entry(end).nextOffset(), store.firstOffset());
            assertEquals(entry(COUNT).id(), store.recovered().terms().last());
            assertEquals(entries.subList((int) end, COUNT), store.read(end + 1, COUNT, Integer.MAX_VALUE));
            assertEquals(Optional.of(snapshotAt(end)), store.latestSnapshot());
            restart();
        }
        List<LogEntry> more = Logs.entries(entry(COUNT).id(), entry(COUNT).nextOffset(), 1, 40, 400);
        store.append(more);
        store.force();
        restart();
        assertEquals(more, store.read(COUNT + 1, COUNT + 40, Integer.MAX_VALUE));
    }

    @Test
    @DisplayName("that is replaced only at its damaged start keeps later damage and the intact entries around it")
    void keepsWhatIsAroundMoreDamage() {
        openDamaged(26, 43, 46, 100);

        assertTrue(store.beginBehind(snapshotAt(40)));

        for (long damaged : new long[] {43, 46, 100}) {
            Damage next = store.damage().orElseThrow();
            assertEquals(damaged, next.firstIndex());
            assertEquals(damaged, next.lastIndex());
            assertEquals(
                    entry(damaged + 1), store.read(damaged + 1, damaged + 1, 1).get(0));
            store.repair(List.of(entry(damaged)));
        }
        assertEquals(Optional.empty(), store.damage());
        assertEquals(entries.subList(40, COUNT), store.read(41, COUNT, Integer.MAX_VALUE));
    }

    @Test
    @DisplayName("that is replaced only at its start refuses a snapshot whose last entry it does not have")
    void doesNotFollowOnOthers() {
        openDamaged(26);
        store.putHardState(TERM_7);
        Snapshot other = new Snapshot(new EntryId(7, 40), 1000, Payload.EMPTY, Payload.EMPTY);
        assertFalse(store.beginBehind(other));
        assertFalse(store.beginBehind(installed));
        assertFalse(store.beginBehind(snapshotAt(25)), "it would be as damaged as before");
        assertEquals(26, store.damage().orElseThrow().firstIndex());
        assertEquals(1, store.firstIndex());
        assertEquals(List.of(), snapshotFiles());
    }

    @Test
    @DisplayName("that is replaced only at its start refuses a snapshot that ends among entries that were set aside")
    void doesNotKeepWhatWasSetAside() {
        long first = baseOfSegment(2) + 1;
        store.setAside(first, first + 6);
        assertFalse(store.beginBehind(snapshotAt(first + 3)));
        assertTrue(store.beginBehind(snapshotAt(first + 6)));
        assertEquals(entries.subList((int) first + 6, COUNT), store.read(first + 7, COUNT, Integer.MAX_VALUE));
    }
}
