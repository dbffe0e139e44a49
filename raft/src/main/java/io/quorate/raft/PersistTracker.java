/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tracks which part of a member's state is on disk, which part is being written, and which part is still to be written.
 *
 * <pre>
 *   ... durableIndex | in flight, by sequence | issuedIndex | not yet handed out | log.lastIndex
 * </pre>
 *
 * <p>Example of a write that must not count:
 *
 * <ol>
 *   <li>A persist with entries 5 to 9 is in flight.
 *   <li>The leader replaces entries from 7 on.
 *   <li>The persist completes.
 * </ol>
 *
 * <p>The disk then has an old entry 7, not the log's. So {@link #truncated} lowers the last index of every persist in
 * flight.
 *
 * <p>Invariants: durableIndex ≤ issuedIndex ≤ log.lastIndex. All entries up to durableIndex are the log's and on disk.
 */
final class PersistTracker {
    private static final long NONE = 0;

    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>(1);
    /** Sequence of the latest persist that was handed out. */
    private long issuedSequence;
    /** Every persist up to this sequence is on disk. */
    private long completedSequence;
    /** Every entry of the log up to here is on disk. */
    private long durableIndex;
    /** Every entry of the log up to here was handed out. */
    private long issuedIndex;
    /** For the next persist, or {@link #NONE}. */
    private long truncateFrom = NONE;
    /** For the next persist. */
    private Optional<GroupSnapshot> replacement = Optional.empty();
    /** Whether term or vote have changed since the latest persist. */
    private boolean hardStateChanged;
    /** Sequence of the persist with the present term and vote. */
    private long hardStateSequence;
    /** The terms and votes of all persists up to this sequence are on disk, perhaps without their entries. */
    private long completedHardStateSequence;

    private static final class InFlight {
        final long sequence;
        /** When this persist completes, the log is durable up to here. */
        long lastIndex;

        InFlight(long sequence, long lastIndex) {
            this.sequence = sequence;
            this.lastIndex = lastIndex;
        }
    }

    PersistTracker(long durableIndex) {
        this.durableIndex = durableIndex;
        this.issuedIndex = durableIndex;
    }

    /** Every entry of the log up to here is on disk. */
    long durableIndex() {
        return durableIndex;
    }

    /** Whether the present term and vote are on disk. */
    boolean isHardStateDurable() {
        return !hardStateChanged && Math.max(completedSequence, completedHardStateSequence) >= hardStateSequence;
    }

    void hardStateChanged() {
        hardStateChanged = true;
    }

    /** The log was cut: {@code fromIndex} and all later entries are gone. */
    void truncated(long fromIndex) {
        if (fromIndex > issuedIndex) {
            // These entries were never handed out, so there is nothing to delete on disk.
            return;
        }
        truncateFrom = truncateFrom == NONE ? fromIndex : Math.min(truncateFrom, fromIndex);
        long lastValid = fromIndex - 1;
        issuedIndex = lastValid;
        durableIndex = Math.min(durableIndex, lastValid);
        for (InFlight persist : inFlight) {
            persist.lastIndex = Math.min(persist.lastIndex, lastValid);
        }
    }

    /**
     * A snapshot has replaced the whole log. Until it is written, the log counts as durable only up to the former
     * commit index.
     *
     * @param committedBefore commit index of the former log
     */
    void replaced(GroupSnapshot snapshot, long committedBefore) {
        replacement = Optional.of(snapshot);
        truncateFrom = NONE;
        issuedIndex = snapshot.last().index();
        durableIndex = Math.min(durableIndex, committedBefore);
        for (InFlight persist : inFlight) {
            persist.lastIndex = Math.min(persist.lastIndex, committedBefore);
        }
    }

    /** Whether there is anything to write. */
    boolean hasPending(RaftLog log) {
        return hardStateChanged || replacement.isPresent() || truncateFrom != NONE || log.lastIndex() > issuedIndex;
    }

    /** Returns everything that is to be written as one persist with the next sequence, or an empty one. */
    Persist issue(HardState hardState, RaftLog log) {
        if (!hasPending(log)) {
            return new Persist(issuedSequence, Optional.empty(), OptionalLong.empty(), List.of());
        }
        issuedSequence++;
        List<LogEntry> entries = log.lastIndex() > issuedIndex ? log.slice(issuedIndex + 1, Long.MAX_VALUE) : List.of();
        Persist persist = new Persist(
                issuedSequence,
                hardStateChanged ? Optional.of(hardState) : Optional.empty(),
                replacement,
                truncateFrom == NONE ? OptionalLong.empty() : OptionalLong.of(truncateFrom),
                entries);
        if (hardStateChanged) {
            hardStateSequence = issuedSequence;
        }
        hardStateChanged = false;
        replacement = Optional.empty();
        truncateFrom = NONE;
        issuedIndex += entries.size();
        Invariants.check(issuedIndex == log.lastIndex(), "everything was handed out", issuedIndex, log.lastIndex());
        inFlight.addLast(new InFlight(issuedSequence, issuedIndex));
        return persist;
    }

    /** Term and vote of every persist up to {@code sequence} are on disk. */
    void hardStateCompleted(long sequence) {
        Invariants.check(sequence <= issuedSequence, "completed <= issued sequence", sequence, issuedSequence);
        completedHardStateSequence = Math.max(completedHardStateSequence, sequence);
    }

    /** Every persist up to {@code sequence} is on disk. */
    void completed(long sequence) {
        Invariants.check(sequence <= issuedSequence, "completed <= issued sequence", sequence, issuedSequence);
        completedSequence = Math.max(completedSequence, sequence);
        while (!inFlight.isEmpty() && inFlight.peekFirst().sequence <= sequence) {
            durableIndex = Math.max(durableIndex, inFlight.removeFirst().lastIndex);
        }
        Invariants.check(durableIndex <= issuedIndex, "durableIndex <= issuedIndex", durableIndex, issuedIndex);
    }
}
