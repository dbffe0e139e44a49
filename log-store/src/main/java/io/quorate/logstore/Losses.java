/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.journal.YoungEntries;
import io.quorate.logstore.internal.log.KnownDamage;
import io.quorate.logstore.internal.recovery.Substitutes;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.AbstractList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Gives up damaged entries that no replica has any more. Every intact entry stays, in the segments or in the journal.
 * The conditions and exceptions of {@link LogStore#repair} apply. Each step is durable, and a call that was interrupted
 * can be repeated.
 */
public final class Losses {
    private final StoreRepairs repairs;
    private final KnownDamage damage;

    Losses(StoreRepairs repairs, KnownDamage damage) {
        this.repairs = repairs;
        this.damage = damage;
    }

    /**
     * Replaces the entries of the first damage with substitutes, so that their offsets are not used again. If
     * open-ended damage may hide entries, substitutes also take the rest of the offsets that the log has reserved.
     *
     * @param substitute returns an entry with the id and the offsets of the lost one
     * @param copies damaged entries that other replicas still have, by index. They are put back instead
     * @return the entries that were replaced by substitutes
     */
    public List<LostEntry> giveUp(Function<LostEntry, LogEntry> substitute, Map<Long, LogEntry> copies) {
        Damage found = damage.orThrow();
        List<LostEntry> lost = found.isOpenEnded() ? repairs.possiblyLostEntries() : List.of();
        if (lost.isEmpty()) {
            return giveUpKnown(substitute, copies);
        }
        Substitutes all = repairs.substitutes(lost, copies);
        TreeMap<Long, Supplier<LogEntry>> byIndex = new TreeMap<>();
        repairs.young().from(found.firstIndex()).forEach(kept -> byIndex.put(kept.index(), () -> kept));
        all.copies().forEach((index, copy) -> byIndex.put(index, () -> copy));
        all.lost().forEach(entry -> byIndex.put(entry.id().index(), () -> substitute.apply(entry)));
        // One step, because a log that is whole again would not remember that it must skip offsets.
        repairs.repairPart(madeOnDemand(List.copyOf(byIndex.values())), found.firstIndex());
        return all.lost();
    }

    /** The substitutes for a lost segment may not fit into memory at once. */
    private static List<LogEntry> madeOnDemand(List<Supplier<LogEntry>> entries) {
        return new AbstractList<>() {
            @Override
            public LogEntry get(int at) {
                return entries.get(at).get();
            }

            @Override
            public int size() {
                return entries.size();
            }
        };
    }

    /**
     * Like {@link #giveUp}, for a log without records. Of open-ended damage, it drops the entries that neither a header
     * nor the journal tells.
     */
    public List<LostEntry> giveUpKnown(Function<LostEntry, LogEntry> substitute, Map<Long, LogEntry> copies) {
        Damage found = damage.orThrow();
        if (found.isOpenEnded() && repairs.young().isEmpty()) {
            return giveUpLast(found, substitute);
        }
        if (found.isOpenEnded()) {
            giveUpEnd();
            if (!isDamagedFrom(found.firstIndex())) {
                return List.of();
            }
        }
        Substitutes all = repairs.substitutes(repairs.lostEntries(), copies);
        repairs.replaceLost(
                Stream.concat(
                                all.copies().values().stream(),
                                all.lost().stream().map(substitute))
                        .toList(),
                false);
        return all.lost();
    }

    private List<LostEntry> giveUpLast(Damage found, Function<LostEntry, LogEntry> substitute) {
        List<LostEntry> lost = repairs.knownLostEntries().stream()
                .filter(entry -> entry.type() == EntryType.RECORDS)
                .toList();
        if (!lost.isEmpty()) {
            repairs.repairPart(lost.stream().map(substitute).toList(), found.firstIndex());
        }
        if (isDamagedFrom(found.firstIndex() + lost.size())) {
            giveUpEnd();
        }
        return lost;
    }

    private boolean isDamagedFrom(long index) {
        return damage.first().filter(found -> found.firstIndex() == index).isPresent();
    }

    /** Whether the first damage is known to have taken one batch of records, and no other entry. */
    public boolean isOneBatch() {
        if (damage.orThrow().isOpenEnded() && !repairs.possiblyLostEntries().isEmpty()) {
            return false;
        }
        List<LostEntry> lost = repairs.knownLostEntries();
        return lost.size() == 1 && lost.get(0).type() == EntryType.RECORDS;
    }

    /** The last entry of this type that stays if all damage is given up. It reads every header from {@code fromIndex} on. */
    public Optional<LogEntry> lastKept(EntryType type, long fromIndex) {
        Damage found = damage.orThrow();
        long toIndex = found.isOpenEnded() ? found.firstIndex() - 1 : Long.MAX_VALUE;
        return Stream.concat(
                        repairs.lastIntact(type, fromIndex, toIndex).stream(), repairs.young().from(fromIndex).stream())
                .filter(entry -> entry.type() == type)
                .max(Comparator.comparingLong(LogEntry::index));
    }

    /** The term of the last entry that is known, also behind the damage. It does not block. */
    public long lastKnownTerm() {
        return repairs.lastKnownTerm();
    }

    /** The index after the last young entry; 0 if there is none. These entries outlive any damage. */
    public long youngEnd() {
        YoungEntries young = repairs.young();
        return young.isEmpty() ? 0 : young.last().index() + 1;
    }

    /** The young entries of this inclusive range, also if damage hides them from reads. Limited like a read. */
    public List<LogEntry> readYoung(long fromIndex, long toIndex, int maxBytes) {
        return repairs.young().read(List.of(), Math.max(fromIndex, lastBeforeYoung() + 1), toIndex, maxBytes);
    }

    /** The index of the entry that the young entries follow; 0 if there are none. */
    public long lastBeforeYoung() {
        YoungEntries young = repairs.young();
        return young.isEmpty() ? 0 : young.settled().index();
    }

    /**
     * Fills the start of open-ended damage before the young entries. The end of the log stays unknown.
     *
     * @param entries not empty
     * @throws IllegalArgumentException if the young entries cannot come after them; nothing is changed
     */
    public void putBackBeforeYoung(List<LogEntry> entries) {
        YoungEntries young = repairs.young();
        LogEntry last = entries.get(entries.size() - 1);
        boolean fits = last.index() < lastBeforeYoung()
                ? last.term() <= young.settled().term()
                        && last.nextOffset() <= young.all().get(0).baseOffset()
                : !young.isEmpty() && last.id().equals(young.settled());
        if (!fits) {
            throw new IllegalArgumentException("entry " + last.id() + " cannot precede the young entries");
        }
        repairs.repairPart(entries, last.index() + 1);
    }

    /**
     * Gives up only the unknown end of open-ended damage, and writes no substitute. The log then ends with its young
     * entries, or else before the damage. Damaged entries before the young ones stay as damage, for a repair.
     *
     * @throws IllegalStateException if there is no open-ended damage
     */
    public void giveUpEnd() {
        if (!damage.orThrow().isOpenEnded()) {
            throw new IllegalStateException("the end of the log is known");
        }
        repairs.giveUpEnd();
    }
}
