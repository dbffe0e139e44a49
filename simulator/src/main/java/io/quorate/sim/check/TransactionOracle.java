/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.MarkerCodec;
import io.quorate.node.replication.transaction.TransactionEnd;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The outcome of each record of one partition, by the markers in its committed log. It shares no state with a node. */
public final class TransactionOracle {
    /** See docs/internals/formats.md: a command begins with its version and its kind. */
    private static final int MARKER_KIND = 3;

    private record Appended(SentBatch batch, SentTransaction transaction, LogEntry entry) {}

    private record Open(Marker.Begin begin, long firstOffset, List<Appended> batches) {}

    private final GroupOracle log;

    /** By producer id, the oldest first. */
    private final Map<Long, Open> open = new LinkedHashMap<>();

    /** The highest number that an end has had, by producer id. */
    private final Map<Long, Long> ended = new TreeMap<>();

    /** By offset. */
    private final BitSet aborted = new BitSet();

    private long pagedBelow;

    TransactionOracle(GroupOracle log) {
        this.log = log;
    }

    /** Returns false if the command is no marker. */
    boolean onCommand(LogEntry entry) {
        if (entry.payload().asReadOnlyBuffer().get(1) != MARKER_KIND) {
            return false;
        }
        byte[] bytes = entry.payload().toByteArray();
        Marker marker = MarkerCodec.readMarker(new FieldReader(Payload.wrap(bytes, 2, bytes.length - 2), "a marker"));
        if (marker instanceof Marker.Begin begin) {
            onBegin(begin, entry);
        } else if (marker instanceof Marker.End end) {
            onEnd(end.end());
        } else if (marker instanceof Marker.AbortPage page) {
            pagedBelow = page.ranges().get(page.ranges().size() - 1).nextOffset();
        }
        return true;
    }

    private void onBegin(Marker.Begin begin, LogEntry entry) {
        long producerId = begin.producer().id();
        require(
                begin.number() > ended.getOrDefault(producerId, 0L),
                Invariant.NO_TRANSACTION_HANGS,
                "group %d has %s after its end",
                log.groupId(),
                begin);
        Open older = open.put(producerId, new Open(begin, entry.baseOffset(), new ArrayList<>()));
        require(
                older == null,
                Invariant.NO_TRANSACTION_HANGS,
                "group %d has %s, but has never got the end of %s",
                log.groupId(),
                begin,
                older == null ? null : older.begin());
    }

    private void onEnd(TransactionEnd end) {
        ended.merge(end.producerId(), end.number(), Math::max);
        Open meant = open.get(end.producerId());
        if (meant == null || meant.begin().number() != end.number()) {
            return;
        }
        open.remove(end.producerId());
        for (Appended each : meant.batches()) {
            each.transaction().onEnded(each.batch(), end.commit());
            if (!end.commit()) {
                aborted.set((int) each.entry().baseOffset(), (int) each.entry().nextOffset());
                log.table().ifPresent(table -> table.onAborted(each.entry()));
            }
        }
    }

    void onBatch(SentBatch batch, LogEntry entry) {
        batch.transaction().ifPresent(transaction -> {
            Open within = open.get(batch.producerId());
            if (within == null || !within.begin().producer().equals(transaction.producer())) {
                throw Violation.of(
                        Invariant.ALL_OR_NONE, "%s is in the log as %s, outside of %s", batch, entry, transaction);
            }
            within.batches().add(new Appended(batch, transaction, entry));
            transaction.onAppended(batch);
        });
    }

    /** The first offset of the oldest open transaction, even if it is trimmed, or else the end of the log. */
    public long stableOffset() {
        return open.isEmpty()
                ? log.nextOffset()
                : open.values().iterator().next().firstOffset();
    }

    public List<Marker.Begin> open() {
        return open.values().stream().map(Open::begin).toList();
    }

    /** The first offset from this one on that is not aborted. */
    public long skipAborted(long offset) {
        return aborted.nextClearBit((int) offset);
    }

    /** Whether a page in the log has the ranges that end by this offset. */
    public boolean isPaged(long offset) {
        return offset <= pagedBelow;
    }

    /** Checks that a committed reader has got no open or aborted record. */
    void checkSlice(String reader, Slice slice) {
        long stable = Math.max(stableOffset(), log.lowWatermark());
        require(
                Math.max(slice.nextOffset(), slice.marks().stableOffset()) <= stable,
                Invariant.ONLY_COMMITTED_IS_READ,
                "%s of group %d has come to offset %d with %s, but a transaction is open from offset %d on",
                reader,
                log.groupId(),
                slice.nextOffset(),
                slice.marks(),
                stable);
        for (StoredBatch batch : slice.batches()) {
            int first = aborted.nextSetBit((int) batch.baseOffset());
            // A batch of a base may span the holes of aborted ones.
            require(
                    first < 0
                            || first >= batch.nextOffset()
                            || TableOracle.recordsOf(batch).stream()
                                    .noneMatch(record -> aborted.get((int) record.offset())),
                    Invariant.ONLY_COMMITTED_IS_READ,
                    "%s of group %d was given %s, which is aborted",
                    reader,
                    log.groupId(),
                    batch);
        }
    }
}
