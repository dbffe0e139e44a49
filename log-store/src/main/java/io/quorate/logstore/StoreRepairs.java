/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.StoreFiles.Open;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.internal.journal.YoungEntries;
import io.quorate.logstore.internal.log.KnownDamage;
import io.quorate.logstore.internal.recovery.LostEntries;
import io.quorate.logstore.internal.recovery.Repair;
import io.quorate.logstore.internal.recovery.Substitutes;
import io.quorate.logstore.io.NoHandleException;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Repairs the damage of a {@link LogStore}. {@link Repair} changes the files, and this class opens the log again. */
final class StoreRepairs {
    private final StoreFiles files;
    private final StoreWrites writes;
    private final StoreReads reads;
    private final StoreSnapshots snapshots;
    private final KnownDamage damage;

    StoreRepairs(StoreFiles files, StoreWrites writes, StoreReads reads, StoreSnapshots snapshots) {
        this.files = files;
        this.writes = writes;
        this.reads = reads;
        this.snapshots = snapshots;
        this.damage = files.damage();
    }

    void cutDamage(long fromIndex) {
        files.write("cut off the damage", now -> cutDamage(now, fromIndex));
    }

    private void cutDamage(Open now, long fromIndex) throws IOException {
        Damage found = damage.orThrow();
        applyRepair(now, found, repair -> {
            repair.cut(found, fromIndex);
            files.journaled().release();
        });
    }

    void repair(List<LogEntry> entries) {
        files.write("repair", now -> {
            Damage found = damage.orThrow();
            applyRepair(now, found, repair -> repair.fill(found, entries));
        });
    }

    List<LostEntry> lostEntries() {
        Damage found = damage.orThrow();
        if (found.isOpenEnded()) {
            throw new IllegalArgumentException("the number of lost entries is unknown: " + found.found());
        }
        return knownLostEntries();
    }

    /** Like {@link #lostEntries}, but of open-ended damage it lists the part that is known. */
    List<LostEntry> knownLostEntries() {
        return list(LostEntries::known);
    }

    /** See {@link LostEntries#possible}. */
    List<LostEntry> possiblyLostEntries() {
        return list(LostEntries::possible);
    }

    /** The list of lost entries agrees with the snapshots already. Only copies can move its offsets. */
    Substitutes substitutes(List<LostEntry> lost, Map<Long, LogEntry> copies) {
        List<SnapshotFiles.End> ends = new ArrayList<>();
        if (!lost.isEmpty() && !copies.isEmpty()) {
            long from = lost.get(0).id().index();
            long to = lost.get(lost.size() - 1).id().index();
            files.run(
                    "list the snapshots",
                    now -> ends.addAll(files.repairOf(now).snapshots().endsOnDisk(from, to)));
        }
        return Substitutes.of(lost, copies, young(), ends);
    }

    /** Searches the segments, and passes over damage. */
    Optional<LogEntry> lastIntact(EntryType type, long fromIndex, long toIndex) {
        return files.look("read from index " + fromIndex, reader -> reader.lastIntact(type, fromIndex, toIndex));
    }

    private interface Listing {
        List<LostEntry> of(Repair log, Damage damage, YoungEntries young) throws IOException;
    }

    private List<LostEntry> list(Listing listing) {
        List<LostEntry> lost = new ArrayList<>();
        files.run("list the lost entries", now -> {
            Damage found = damage.orThrow();
            try {
                lost.addAll(listing.of(files.repairOf(now), found, young()));
            } catch (CorruptLogException earlier) {
                throw refusalFor(earlier, now, found);
            }
        });
        return lost;
    }

    void replaceLost(List<LogEntry> substitutes, boolean areFromPeer) {
        files.write("replace the lost entries", now -> {
            Damage found = damage.orThrow();
            TreeMap<Long, LogEntry> entries = new TreeMap<>();
            for (LogEntry copy : files.journaled().young().from(found.firstIndex())) {
                if (!found.isOpenEnded() && copy.index() <= found.lastIndex()) {
                    entries.put(copy.index(), copy);
                }
            }
            substitutes.forEach(entry -> entries.put(entry.index(), entry));
            applyRepair(now, found, repair -> repair.fillLost(found, List.copyOf(entries.values()), areFromPeer));
        });
    }

    YoungEntries young() {
        return files.journaled().young();
    }

    long lastKnownTerm() {
        YoungEntries young = young();
        long settled = files.ifMade().map(now -> now.end().last().term()).orElse(0L);
        return young.isEmpty() ? settled : Math.max(settled, young.last().term());
    }

    /** See {@link Losses#giveUpEnd}. */
    void giveUpEnd() {
        files.write("give up the end of the log", now -> {
            Damage found = damage.orThrow();
            YoungEntries young = files.journaled().young();
            if (young.isEmpty()) {
                cutDamage(now, found.firstIndex());
            } else if (found.firstIndex() > young.settled().index()) {
                // The journal's claim is still true, so its entries stay.
                applyRepair(now, found, repair -> repair.cut(found, found.firstIndex()));
            } else {
                applyRepair(now, found, repair -> repair.closeBefore(found, young));
            }
        });
    }

    void repairPart(List<LogEntry> entries, long upToIndex) {
        files.write("repair", now -> {
            Damage found = damage.orThrow();
            long known = Math.max(upToIndex, now.segments().list().active().lastIndex());
            applyRepair(now, found, repair -> {
                now.hardState().mark(marks -> marks.durableTo(known));
                now.hardState().force();
                repair.fillFirst(found, entries);
            });
        });
    }

    void replaceSuffix(List<LogEntry> entries) {
        files.write("replace the end of the log", now -> {
            Damage found = damage.orThrow();
            applyRepair(now, found, repair -> {
                repair.replaceFrom(found, entries);
                files.journaled().release();
            });
            long behind = entries.get(entries.size() - 1).index() + 1;
            Open next = files.alive();
            if (damage.first().isPresent()) {
                cutDamage(next, behind);
            } else {
                writes.cutSegments(behind);
            }
        });
    }

    void setAside(long fromIndex, long toIndex) {
        writes.settleUpTo(toIndex);
        files.look(
                        "read from index " + fromIndex,
                        reader -> reader.asDamage(
                                fromIndex,
                                toIndex,
                                "DIVERGED: intact entries, but the other replicas have different ones"))
                .ifPresent(found -> damage.note(files.alive().segments(), found));
    }

    boolean beginBehind(Snapshot snapshot) {
        boolean[] begun = {false};
        files.write("start the log after a snapshot", now -> {
            Damage found = damage.orThrow();
            if (covers(now, snapshot, found) && continuesFrom(now, found, snapshot)) {
                SegmentHeader start = new SegmentHeader(snapshot.last(), snapshot.nextOffset());
                snapshots.saveAndThen(
                        now, snapshot, saved -> applyRepair(saved, found, repair -> repair.beginBehind(start)));
                begun[0] = true;
            }
        });
        return begun[0];
    }

    /**
     * Whether the snapshot covers enough of the damage. Rotten entries after the snapshot stay recognisable as damage.
     * Entries that were set aside are intact and would count as correct again, so the snapshot must cover all of them.
     */
    private boolean covers(Open now, Snapshot snapshot, Damage found) throws IOException {
        long end = snapshot.last().index();
        return !found.isOpenEnded()
                && end >= found.firstIndex()
                && (end >= found.lastIndex() || idAt(now, found.lastIndex()).isEmpty());
    }

    /**
     * Whether this log has or had the snapshot's last entry, so that the later entries follow the snapshot. If that
     * entry is damaged, both neighbours of the damage must have its term. That is enough, because terms never fall
     * along a log.
     */
    private boolean continuesFrom(Open now, Damage found, Snapshot snapshot) throws IOException {
        long end = snapshot.last().index();
        Optional<EntryId> there = idAt(now, end);
        if (there.isPresent()) {
            return there.get().equals(snapshot.last());
        }
        Optional<EntryId> before = idAt(now, found.firstIndex() - 1);
        Optional<EntryId> behind = idAt(now, Math.max(end, found.lastIndex()) + 1);
        return before.isPresent()
                && behind.isPresent()
                && before.get().term() == snapshot.last().term()
                && behind.get().term() == snapshot.last().term();
    }

    /** The id of the entry at {@code index}; empty if the entry is missing or damaged. */
    private Optional<EntryId> idAt(Open now, long index) throws IOException {
        EntryId before = now.segments().list().first().header().before();
        if (index <= before.index()) {
            return index == before.index() ? Optional.of(before) : Optional.empty();
        }
        try {
            return reads.young().read(now.reader().read(index, index, 1), index, index, 1).stream()
                    .map(LogEntry::id)
                    .findFirst();
        } catch (CorruptLogException damaged) {
            return Optional.empty();
        }
    }

    private void applyRepair(Open now, Damage found, Repair.Mending mending) throws IOException {
        files.forceHardState(now);
        now.log().force();
        try {
            mending.apply(files.repairOf(now));
        } catch (NoHandleException partly) {
            files.closeForReopen(now);
            throw partly;
        } catch (CorruptLogException earlier) {
            throw refusalFor(earlier, now, found);
        }
        files.reopen(now);
    }

    /** Makes the earlier damage the known one. */
    private IllegalArgumentException refusalFor(CorruptLogException earlier, Open now, Damage found)
            throws IOException {
        Optional<Damage> first = now.segments().examine(earlier.file());
        damage.reset(first.isPresent() ? first : Optional.of(found));
        return new IllegalArgumentException("earlier damage must be repaired first", earlier);
    }
}
