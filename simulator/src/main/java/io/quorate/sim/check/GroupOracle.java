/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Marks;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.partition.PartitionReplay;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The committed log of a group. The first replica that applies an index fixes its entry. Every other replica must apply
 * the same entry (paper §5.4.3, state machine safety).
 */
public final class GroupOracle {
    private final long groupId;
    private final List<LogEntry> committed = new ArrayList<>();
    private final List<LogEntry> records = new ArrayList<>();
    private final Map<NodeId, Long> appliedByNode = new TreeMap<>();
    private final Map<Long, Payload> snapshots = new TreeMap<>();

    private final AcceptedLosses losses;

    private final BaseChecker bases;
    private Optional<TableOracle> table = Optional.empty();
    private Optional<TransactionOracle> transactions = Optional.empty();
    private long trimmedTo;
    private long lowWatermark;

    /** By the index of each trim. */
    private final NavigableMap<Long, Long> lowWatermarks = new TreeMap<>(Map.of(0L, 0L));

    GroupOracle(long groupId) {
        this.groupId = groupId;
        this.losses = new AcceptedLosses(groupId);
        this.bases = new BaseChecker(this);
    }

    /** Lets the writers use this many keys, and lets readers meet holes. Call it before the first record. */
    public void expectCompaction(int keys) {
        table = Optional.of(new TableOracle(groupId, keys));
    }

    /** Empty unless the topic may be compacted. */
    public Optional<TableOracle> table() {
        return table;
    }

    /** Lets the log have markers. Call it before the first one. */
    public void expectTransactions() {
        transactions = Optional.of(new TransactionOracle(this));
    }

    /** Empty unless this is a partition in a run with transactions. */
    public Optional<TransactionOracle> transactions() {
        return transactions;
    }

    /** A committed reader that has all of {@link #committed()} comes at least this far. */
    public long stableOffset() {
        return transactions.map(TransactionOracle::stableOffset).orElseGet(this::nextOffset);
    }

    public BaseChecker bases() {
        return bases;
    }

    /** Whether a replica with these marks must have a record in this range, unless it is trimmed. */
    public boolean keepsAny(long from, long until, Marks marks) {
        return table.map(all -> all.firstKept(from, until, marks, false).isPresent())
                .orElse(from < until);
    }

    public AcceptedLosses losses() {
        return losses;
    }

    /** The node has restarted and will apply its log again. */
    void onNodeStarted(NodeId node) {
        appliedByNode.replaceAll((member, applied) -> MemberId.node(member).equals(node) ? 0L : applied);
    }

    /** The member starts from a snapshot that ends at {@code last}. */
    void onRestored(NodeId node, EntryId last) {
        require(
                last.index() <= committed.size()
                        && (last.index() == 0
                                || committed.get((int) last.index() - 1).id().equals(last)),
                Invariant.STATE_MACHINE_SAFETY,
                "%s opens group %d with a snapshot of %s, which no replica has applied",
                node,
                groupId,
                last);
        appliedByNode.put(node, last.index());
    }

    /** Replicas that have applied the same entries must have the same state. */
    void onSnapshot(NodeId node, EntryId last, Payload state) {
        Payload first = snapshots.putIfAbsent(last.index(), state);
        require(
                first == null || first.equals(state),
                Invariant.STATE_MACHINE_SAFETY,
                "%s has a different state of group %d at %s than the first replica that made a snapshot there",
                node,
                groupId,
                last);
    }

    /** A snapshot replaces the member's log. It holds no records, so they must be trimmed or in its base. */
    void onInstalled(NodeId node, EntryId last) {
        long floor = bases.heldBy(node).floor();
        require(
                last.index() <= committed.size()
                        && committed.get((int) last.index() - 1).nextOffset() <= Math.max(lowWatermark, floor),
                Invariant.KEPT_IS_EVERYWHERE,
                "%s of group %d replaces its log with a snapshot of %s, but the low-water mark is only %d, and its floor %d",
                node,
                groupId,
                last,
                lowWatermark,
                floor);
    }

    /** Returns whether this index was applied for the first time anywhere. */
    boolean onApplied(NodeId node, LogEntry entry) {
        long expectedIndex = appliedByNode.getOrDefault(node, 0L) + 1;
        require(
                entry.index() == expectedIndex,
                Invariant.STATE_MACHINE_SAFETY,
                "%s applied index %d of group %d, but its next index is %d",
                node,
                entry.index(),
                groupId,
                expectedIndex);
        appliedByNode.put(node, entry.index());
        if (entry.index() <= committed.size()) {
            LogEntry first = committed.get((int) entry.index() - 1);
            require(
                    first.equals(entry),
                    Invariant.STATE_MACHINE_SAFETY,
                    "%s applied %s in group %d, but %s had been applied at that index",
                    node,
                    entry,
                    groupId,
                    first);
            return false;
        }
        extend(node, entry);
        return true;
    }

    private void extend(NodeId node, LogEntry entry) {
        long nextOffset = nextOffset();
        require(
                entry.baseOffset() == nextOffset,
                Invariant.OFFSETS_DENSE,
                "%s applied %s in group %d, but the next offset is %d",
                node,
                entry,
                groupId,
                nextOffset);
        if (!committed.isEmpty()) {
            LogEntry last = committed.get(committed.size() - 1);
            require(
                    entry.term() >= last.term(),
                    Invariant.GENERATION_MONOTONIC,
                    "%s applied %s in group %d after %s",
                    node,
                    entry,
                    groupId,
                    last);
        }
        committed.add(entry);
        if (entry.type() == EntryType.RECORDS) {
            records.add(entry);
            table.ifPresent(all -> all.onCommitted(entry));
        } else if (entry.type() == EntryType.COMMAND
                && !takeMarker(entry)
                && nextOffset > 0
                && PartitionReplay.queueCommandsIn(entry).isEmpty()) {
            // The registry and the coordinators have other commands, but no records.
            // A trim command (docs/internals/formats.md): version, kind, low-water mark, first index.
            long trimmedFrom = entry.payload().asReadOnlyBuffer().getLong(2);
            lowWatermark = Math.max(lowWatermark, Math.min(trimmedFrom, nextOffset));
            lowWatermarks.put(entry.index(), lowWatermark);
        }
    }

    private boolean takeMarker(LogEntry command) {
        return transactions.isPresent() && transactions.get().onCommand(command);
    }

    public long groupId() {
        return groupId;
    }

    /** All entries that any replica has applied. The entry with index i is at position i - 1. */
    public List<LogEntry> committed() {
        return Collections.unmodifiableList(committed);
    }

    /** The record batches among {@link #committed()}. */
    public List<LogEntry> records() {
        return Collections.unmodifiableList(records);
    }

    public long lastIndex() {
        return committed.size();
    }

    /** The last of {@link #committed()}, which must not be empty. */
    public LogEntry last() {
        return committed.get(committed.size() - 1);
    }

    /** The offset after the last committed record. */
    public long nextOffset() {
        return committed.isEmpty() ? 0 : committed.get(committed.size() - 1).nextOffset();
    }

    /** The low-water mark according to the committed trim commands. */
    public long lowWatermark() {
        return lowWatermark;
    }

    /** The low-water mark of a replica that has applied the entries up to this index. */
    long lowWatermarkAt(long index) {
        return lowWatermarks.floorEntry(index).getValue();
    }

    /** Notes an acknowledged trim. Later linearizable reads must return nothing below this offset. */
    public void onTrimAcknowledged(long lowWatermark) {
        trimmedTo = Math.max(trimmedTo, lowWatermark);
    }

    /** The highest low-water mark that was acknowledged to a client. */
    public long trimmedTo() {
        return trimmedTo;
    }

    /** The last index that the member has applied since its start. */
    public long appliedBy(NodeId node) {
        return appliedByNode.getOrDefault(node, 0L);
    }

    /** Position in {@link #records()} of the batch that starts at this offset; negative if none does. */
    public int recordsPosition(long baseOffset) {
        int low = 0;
        int high = records.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long found = records.get(middle).baseOffset();
            if (found == baseOffset) {
                return middle;
            }
            if (found < baseOffset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1;
    }
}
