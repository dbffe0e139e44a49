/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.raft.Membership;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;

/** The chosen entries of a group: they are committed, even if no member knows that yet. This log only grows. */
final class ChosenLog {
    private final long groupId;
    private final List<LogEntry> entries = new ArrayList<>();
    /** For each entry, the term in which it was chosen. */
    private final List<Long> chosenIn = new ArrayList<>();

    private Membership membership;
    private boolean hadOneVoter;

    /** @param initial the group's first membership */
    ChosenLog(long groupId, Membership initial) {
        this.groupId = groupId;
        this.membership = initial;
        this.hadOneVoter = initial.voters().size() == 1;
    }

    /** @param term the term in which the entry is chosen; at least the entry's own term */
    void append(LogEntry entry, long term) {
        entries.add(entry);
        chosenIn.add(term);
        if (entry.type() == EntryType.MEMBERSHIP) {
            membership = Membership.decode(entry.payload()).orElse(membership);
            hadOneVoter |= membership.voters().size() == 1;
        }
    }

    long lastIndex() {
        return entries.size();
    }

    /** The id of the last entry; {@link EntryId#NONE} if nothing is chosen. */
    EntryId last() {
        return entries.isEmpty()
                ? EntryId.NONE
                : entries.get(entries.size() - 1).id();
    }

    /** @param index from 1 to {@link #lastIndex} */
    LogEntry entry(long index) {
        return entries.get((int) index - 1);
    }

    /** The entries from index 1 up to and including this index. */
    List<LogEntry> upTo(long index) {
        return List.copyOf(entries.subList(0, (int) index));
    }

    boolean holds(LogEntry entry) {
        return entry.index() <= lastIndex() && entry(entry.index()).equals(entry);
    }

    /** Whether an entry of this term is chosen. Relies on terms never decreasing along a log. */
    boolean hasEntryOf(long term) {
        long index = lastIndex();
        while (index > 0 && entry(index).term() > term) {
            index--;
        }
        return index > 0 && entry(index).term() == term;
    }

    /** Whether a different entry is chosen at the same index, or an entry of a later term at a lower index. */
    boolean canNeverHold(LogEntry entry) {
        long known = Math.min(entry.index(), lastIndex());
        return known > 0
                && (known == entry.index()
                        ? !entry(known).equals(entry)
                        : entry(known).term() > entry.term());
    }

    /** The latest chosen membership. */
    Membership membership() {
        return membership;
    }

    /** Whether the group ever had a single voter, which can commit entries without sending them. */
    boolean hadOneVoter() {
        return hadOneVoter;
    }

    // ---- rules for members

    /** Checks that a member's commit index covers only chosen entries. */
    void requireCommitted(NodeId node, long term, long commitIndex) {
        require(
                commitIndex <= lastIndex(),
                Invariant.COMMITS_WHAT_IS_CHOSEN,
                "%s of group %d in term %d commits index %d, but only %d entries are accepted by a quorum in their term",
                node,
                groupId,
                term,
                commitIndex,
                lastIndex());
    }

    /** Checks that a snapshot which a member sends or installs ends at a chosen entry. */
    void requireSnapshot(NodeId node, EntryId last) {
        require(
                last.index() <= lastIndex() && entry(last.index()).id().equals(last),
                Invariant.SNAPSHOT_IS_OF_CHOSEN,
                "%s of group %d uses a snapshot of %s, which is not among the %d chosen entries",
                node,
                groupId,
                last,
                lastIndex());
    }

    /**
     * Checks that a new leader has all entries that were chosen in earlier terms. Votes may arrive late, after a later
     * leader has committed more entries, even old ones. The late leader may lack those, because it can commit nothing
     * (thesis §3.6.3).
     */
    void requireComplete(NodeId node, long term, ModelLog log) {
        for (LogEntry entry : entries) {
            require(
                    chosenIn.get((int) entry.index() - 1) >= term
                            || log.entry(entry.index()).filter(entry::equals).isPresent(),
                    Invariant.LEADER_COMPLETENESS,
                    "%s of group %d leads term %d without %s, which is committed; its log ends with %s",
                    node,
                    groupId,
                    term,
                    entry,
                    log.last());
        }
    }
}
