/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.LargeHoles;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.link.StoredLink;
import io.quorate.node.replication.queue.QueueCommand;
import io.quorate.node.replication.queue.QueueTable;
import io.quorate.node.replication.transaction.AbortedRange;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.TransactionTable;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Applies a partition's entries without a replica, to learn the state of its transactions and queues. One thread. */
public final class PartitionReplay {

    private final PartitionStateMachine machine;

    /** Of the entry that was applied last; null unless it is a marker. */
    private @Nullable Marker marker;

    public PartitionReplay(GroupName name) {
        machine = new PartitionStateMachine(
                name, (entry, command) -> marker = command instanceof MarkerCommand found ? found.marker() : null);
    }

    /**
     * The state of a partition whose records are all in its base, and which knows no producer and no link.
     *
     * @param hasAborted whether the base flags batches. An empty range then tells committed readers to expect holes
     * @param holesEnd see {@link #holesEnd}
     */
    public static Payload stateWith(long lowWatermark, long nextOffset, boolean hasAborted, long holesEnd) {
        return stateWith(lowWatermark, nextOffset, hasAborted, holesEnd, LargeHoles.NONE);
    }

    /** Like {@link #stateWith(long, long, boolean, long)}, for a partition with large holes. */
    public static Payload stateWith(
            long lowWatermark, long nextOffset, boolean hasAborted, long holesEnd, LargeHoles largeHoles) {
        TransactionTable.State holes = new TransactionTable.State(
                List.of(), List.of(new AbortedRange(0, nextOffset, nextOffset)), List.of(), List.of());
        Payload rest = PartitionCodec.encode(
                new Trim(lowWatermark, 0),
                new ProducerTable().view(),
                hasAborted ? Optional.of(holes) : Optional.empty());
        return PartitionCodec.encode(new PartitionCodec.LinkedState(
                StoredLink.NONE, holesEnd > lowWatermark ? holesEnd : 0, largeHoles, rest));
    }

    public void restore(GroupSnapshot snapshot) {
        machine.restore(snapshot);
    }

    /** Returns the entry's marker, if it is one. */
    public Optional<Marker> apply(LogEntry entry) {
        marker = null;
        machine.apply(entry);
        return Optional.ofNullable(marker);
    }

    /** The state for a snapshot. */
    public Payload state() {
        return machine.freeze().encode();
    }

    /** The ranges in an entry that {@link TransactionTable.Page} names. Empty if an accepted loss has replaced it. */
    public static Optional<List<AbortedRange>> pageIn(LogEntry entry) {
        return entry.type() == EntryType.COMMAND
                        && PartitionCodec.decodeCommand(entry.payload()) instanceof MarkerCommand command
                        && command.marker() instanceof Marker.AbortPage page
                ? Optional.of(page.ranges())
                : Optional.empty();
    }

    /** Empty unless the entry changes queues. */
    public static List<QueueCommand> queueCommandsIn(LogEntry entry) {
        return PartitionCodec.isForQueues(entry)
                ? ((QueueCommands) PartitionCodec.decodeCommand(entry.payload())).commands()
                : List.of();
    }

    public QueueTable queues() {
        return machine.queues();
    }

    public TransactionTable transactions() {
        return machine.transactions();
    }

    /** The offset after the last entry with a hole; 0 if there has been none. */
    public long holesEnd() {
        return machine.holesEnd();
    }

    public LargeHoles largeHoles() {
        return machine.largeHoles();
    }

    public long lowWatermark() {
        return machine.lowWatermark();
    }
}
