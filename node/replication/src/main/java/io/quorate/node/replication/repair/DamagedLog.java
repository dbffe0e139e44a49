/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.Damage;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LostEntry;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.Snapshot;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.LostRecords;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.LogGap;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.Membership;
import io.quorate.raft.TermLimits;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A log in quarantine, and the changes that a repair makes to it. The methods block, so they run as {@link StoreTasks}.
 * A change that does not fit the log throws {@link IllegalArgumentException}.
 *
 * @param term the newest term in which this replica may have voted or acknowledged entries
 * @param committedIndex last index that this replica knows to be committed
 * @param knownEnd index of the log's last entry; {@code Long.MAX_VALUE} if that is not known for certain
 * @param members as far as the replica knows. It has not read the changes in a log that was damaged when it was opened
 * @param registry for the event loop only
 */
record DamagedLog(
        GroupName name,
        LogStore store,
        long term,
        long committedIndex,
        long knownEnd,
        Membership members,
        LeaderLocator registry) {
    /** Empty if no damage is left. That happens if the last step repaired the log and then ran out of open files. */
    Optional<RepairPlan> plan() {
        store.resume();
        return store.damage().isEmpty()
                ? Optional.empty()
                : Optional.of(RepairPlan.of(store, term, committedIndex, knownEnd));
    }

    /** The members by which this replica would go, if it gave up the damage. */
    Membership keptMembers() {
        long covered = store.latestSnapshot().map(found -> found.last().index()).orElse(0L);
        return store.losses()
                .lastKept(EntryType.MEMBERSHIP, covered + 1)
                .flatMap(change -> Membership.decode(change.payload()))
                .orElse(members);
    }

    /** Fills the damage. If the peer has marked entries as lost, they are lost here too: this copy is damaged. */
    void putBack(List<LogEntry> entries) {
        if (entries.stream().anyMatch(LossMarker::isOne) || mayBeMarker(entries.get(0))) {
            store.replaceLost(entries);
        } else {
            store.repair(entries);
        }
    }

    /** The marker for a lost command is an empty entry. Only the first entry is compared with the header that is left. */
    private boolean mayBeMarker(LogEntry first) {
        return first.type() == EntryType.NO_OP;
    }

    /** Fills the first part of the damage; see {@link LogStore#repairPart}. */
    void putBackPart(List<LogEntry> entries, long toIndex) {
        adoptTermOf(entries);
        store.repairPart(entries, toIndex);
    }

    /** Carries out {@link RepairPlan.Replace}. */
    void replaceEnd(List<LogEntry> entries) {
        adoptTermOf(entries);
        store.replaceSuffix(entries);
    }

    /** Carries out {@link RepairPlan.Cut}. */
    void cut(long fromIndex) {
        store.cutDamage(fromIndex);
    }

    /** Carries out {@link RepairPlan.Reset}. */
    void continueFrom(Snapshot snapshot) {
        adoptTerm(snapshot.last().term());
        if (snapshot.last().term() > term) {
            store.resetTo(snapshot);
        } else if (!store.beginBehind(snapshot)) {
            store.resetDamagedTo(snapshot);
        }
    }

    /**
     * Replaces the damaged entries with markers at the same indexes. Only if {@link LossCheck} allows it.
     *
     * @param hasWholePeer whether an intact log reaches into the damage. It has not been compared with a log whose end
     *     is unknown, so it may have the damaged entries. Only that end is given up then. That log may lag, and then
     *     lacks the newest records. So this replica makes a break, and no leader is elected without it
     * @param copies the damaged entries that peers still have, by index
     * @param bringsBackVoters see {@link LeaderLocator#bringsBackVotersOf}
     */
    LostRecords giveUp(
            Damage damage,
            boolean hasWholePeer,
            Map<Long, LogEntry> copies,
            BiPredicate<Optional<Membership>, LogGap.Place> bringsBackVoters,
            long nowMillis) {
        List<LostEntry> lost = List.of();
        if (damage.isOpenEnded() && hasWholePeer) {
            // Damage before young entries stays, and the peer repairs it.
            if (store.losses().lastBeforeYoung() < damage.firstIndex()) {
                checkKeepsMembers(damage, Map.of(), bringsBackVoters);
            }
            if (InternalTopic.holdsRecords(name.topic())) {
                store.putHardState(new HardState(Breaks.after(store.hardState().term(), nowMillis), Optional.empty()));
                store.force();
            }
            store.losses().giveUpEnd();
        } else {
            Map<Long, LogEntry> kept = notTooNew(copies);
            checkKeepsMembers(damage, kept, bringsBackVoters);
            lost = InternalTopic.holdsRecords(name.topic())
                    ? store.losses().giveUp(LossMarker::inPlaceOf, kept)
                    : store.losses().giveUpKnown(LossMarker::inPlaceOf, kept);
        }
        if (lost.isEmpty()) {
            List<SegmentInfo> segments = store.segments();
            long end = segments.get(segments.size() - 1).nextOffset();
            return new LostRecords(end, end);
        }
        LostEntry last = lost.get(lost.size() - 1);
        return new LostRecords(lost.get(0).baseOffset(), last.baseOffset() + last.recordCount());
    }

    /**
     * An entry without its header may have changed the members. Giving it up would bring back the earlier
     * voters. Those may be gone, or elect a leader that lacks committed entries.
     */
    private void checkKeepsMembers(
            Damage damage,
            Map<Long, LogEntry> copies,
            BiPredicate<Optional<Membership>, LogGap.Place> bringsBackVoters) {
        Optional<Snapshot> snapshot = store.latestSnapshot();
        long covered = snapshot.map(found -> found.last().index()).orElse(0L);
        Optional<LogEntry> change = Stream.concat(
                        store.losses().lastKept(EntryType.MEMBERSHIP, covered + 1).stream(), copies.values().stream())
                .filter(entry -> entry.type() == EntryType.MEMBERSHIP && entry.index() > covered)
                .max(Comparator.comparingLong(LogEntry::index));
        Optional<Membership> left = change.map(LogEntry::payload)
                .or(() -> snapshot.map(Snapshot::membership))
                .flatMap(Membership::decode);
        long leftIndex = change.map(LogEntry::index).orElse(covered);
        LogGap.Place place = damage.isOpenEnded()
                ? LogGap.Place.AT_END
                : damage.lastIndex() > leftIndex ? LogGap.Place.AFTER_LAST_KEPT : LogGap.Place.BEFORE_LAST_KEPT;
        if (bringsBackVoters.test(left, place) && !store.losses().isOneBatch()) {
            throw new IllegalArgumentException("the damage may have taken the last change of the group's members; "
                    + DirectoryAdvice.AFTER_LOST_MEMBERS);
        }
    }

    /** Terms never fall along a log, so this log never had an entry that is newer than the one after the damage. */
    private Map<Long, LogEntry> notTooNew(Map<Long, LogEntry> copies) {
        Map<Long, LogEntry> kept = new TreeMap<>(copies);
        if (!kept.isEmpty()) {
            long newest = plan().flatMap(RepairPlan::behind).map(EntryId::term).orElse(term);
            kept.values().removeIf(copy -> copy.term() > newest);
        }
        return kept;
    }

    /** Enters the term of the last entry without a vote. That is safe: this member has not voted in a newer term. */
    private void adoptTermOf(List<LogEntry> entries) {
        adoptTerm(entries.get(entries.size() - 1).term());
    }

    private void adoptTerm(long newest) {
        if (!TermLimits.isPlausible(newest, store.hardState().term())) {
            throw new IllegalArgumentException("entries of term " + newest + ", which is too far above term "
                    + store.hardState().term());
        }
        if (newest > store.hardState().term()) {
            store.putHardState(new HardState(newest, Optional.empty()));
        }
    }
}
