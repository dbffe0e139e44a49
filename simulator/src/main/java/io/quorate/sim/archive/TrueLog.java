/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.replication.partition.PartitionReplay;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.MarkerCodec;
import io.quorate.node.replication.transaction.TransactionEnd;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * One history of a group.
 *
 * @param origin comes before the entries; {@link EntryId#NONE} unless a restore has made the group's first snapshot
 */
record TrueLog(EntryId origin, List<LogEntry> entries) {
    /** See docs/internals/formats.md: a command of a partition begins with its version and its kind. */
    private static final int MARKER_KIND = 3;

    private static final int HOLE_KIND = 6;

    /** The entries of one transaction in one log. */
    static final class Part {
        final long producerId;
        final long number;
        final List<LogEntry> entries = new ArrayList<>();
        long endIndex = Long.MAX_VALUE;
        boolean commits;

        Part(long producerId, long number) {
            this.producerId = producerId;
            this.number = number;
        }
    }

    long lastIndex() {
        return origin.index() + entries.size();
    }

    LogEntry at(long index) {
        return entries.get((int) (index - origin.index()) - 1);
    }

    boolean has(EntryId id) {
        return id.index() <= origin.index()
                || (id.index() <= lastIndex() && at(id.index()).id().equals(id));
    }

    TrueLog upTo(long index) {
        return new TrueLog(origin, entries.subList(0, (int) Math.max(0, index - origin.index())));
    }

    long nextOffset() {
        return entries.isEmpty() ? 0 : at(lastIndex()).nextOffset();
    }

    boolean hasBreak() {
        return origin.index() > 0 || hasBreakAfterOrigin();
    }

    boolean hasBreakAfterOrigin() {
        return !entries.isEmpty()
                && Breaks.lieBetween(origin.term(), at(lastIndex()).term());
    }

    List<StoredBatch> batches() {
        return entries.stream()
                .filter(entry -> entry.type() == EntryType.RECORDS)
                .map(PartitionLog::batchOf)
                .filter(batch -> !batch.isSkip())
                .toList();
    }

    /** Only for a partition. */
    private static Optional<Marker> markerOf(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND
                || entry.payload().asReadOnlyBuffer().get(1) != MARKER_KIND) {
            return Optional.empty();
        }
        byte[] bytes = entry.payload().toByteArray();
        return Optional.of(
                MarkerCodec.readMarker(new FieldReader(Payload.wrap(bytes, 2, bytes.length - 2), "a marker")));
    }

    private static long producerOf(LogEntry records) {
        return BatchHeader.read(records.payload().array(), records.payload().arrayOffset())
                .producerId();
    }

    /** The registry and the coordinators have other commands than trims, but no records. */
    long lowWatermark() {
        return entries.stream()
                .filter(entry -> entry.type() == EntryType.COMMAND && entry.baseOffset() > 0)
                .filter(entry -> entry.payload().asReadOnlyBuffer().get(1) != HOLE_KIND)
                .filter(entry -> markerOf(entry).isEmpty()
                        && PartitionReplay.queueCommandsIn(entry).isEmpty())
                .mapToLong(trim -> Math.min(
                        trim.baseOffset(), trim.payload().asReadOnlyBuffer().getLong(2)))
                .reduce(0, Math::max);
    }

    /** Only for a partition. */
    List<Part> transactions() {
        List<Part> all = new ArrayList<>();
        Map<Long, Part> open = new TreeMap<>();
        for (LogEntry entry : entries) {
            Marker marker = markerOf(entry).orElse(null);
            if (marker instanceof Marker.Begin begin) {
                Part part = new Part(begin.producer().id(), begin.number());
                all.add(part);
                open.put(part.producerId, part);
            } else if (marker instanceof Marker.End end) {
                end(open, end.end(), entry);
            } else if (entry.type() == EntryType.RECORDS) {
                Optional.ofNullable(open.get(producerOf(entry))).ifPresent(part -> part.entries.add(entry));
            }
        }
        return all;
    }

    /** @param open by producer id */
    static void end(Map<Long, Part> open, TransactionEnd end, LogEntry entry) {
        Part part = open.get(end.producerId());
        if (part != null && part.number == end.number()) {
            open.remove(end.producerId());
            part.endIndex = entry.index();
            part.commits = end.commit();
        }
    }
}
