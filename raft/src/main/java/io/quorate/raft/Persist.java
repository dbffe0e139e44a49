/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A write to this member's disk. The driver writes hard state, replacement, truncation and entries in this order,
 * forces them once, and then calls {@link RaftCore#persisted}. Several may be in flight; they are written in the order
 * of their sequence.
 *
 * @param sequence     rises by one with every non-empty persist; an empty one repeats the latest
 * @param hardState    the new term and vote, if they have changed
 * @param replacement  a snapshot that replaces the whole log; the log continues after its last entry. From now until
 *                     {@link Outputs#restore}, nothing may be applied or read from the log
 * @param truncateFrom first entry to delete, if the end of the log conflicts with the leader's (paper §5.3)
 * @param entries      to append, without gaps
 */
public record Persist(
        long sequence,
        Optional<HardState> hardState,
        Optional<GroupSnapshot> replacement,
        OptionalLong truncateFrom,
        List<LogEntry> entries) {
    public Persist {
        entries = List.copyOf(entries);
    }

    /** Without a replacement. */
    public Persist(long sequence, Optional<HardState> hardState, OptionalLong truncateFrom, List<LogEntry> entries) {
        this(sequence, hardState, Optional.empty(), truncateFrom, entries);
    }

    public boolean isEmpty() {
        return hardState.isEmpty() && replacement.isEmpty() && truncateFrom.isEmpty() && entries.isEmpty();
    }

    /** Size of the entries, in bytes ({@link LogEntry#sizeBytes}). */
    public long sizeBytes() {
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += entries.get(i).sizeBytes();
        }
        return bytes;
    }
}
