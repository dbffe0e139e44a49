/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.format.FrameFormat;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.journal.YoungEntries;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;

/** Reads the segments of a {@link LogStore} and its young entries as one log. Any thread. */
final class StoreReads {
    private static final List<SegmentInfo> EMPTY_SEGMENT =
            List.of(new SegmentInfo(1, 0, 0, 0, SegmentHeader.BYTES, Long.MIN_VALUE, false, FrameFormat.NO_ENTRIES));

    private final StoreFiles files;
    private final StoreWrites writes;

    StoreReads(StoreFiles files, StoreWrites writes) {
        this.files = files;
        this.writes = writes;
    }

    /** The young entries that reads may see. In a damaged log, only those that are known to continue the segments. */
    YoungEntries young() {
        YoungEntries young = files.journaled().young();

        boolean follows = files.ifMade()
                .map(now -> now.wasIntact() || young.continues(now.end().last()))
                .orElse(true);
        return follows ? young : YoungEntries.NONE;
    }

    List<SegmentInfo> segments() {
        return young().addTo(files.ifMade().map(now -> now.segments().infos()).orElse(EMPTY_SEGMENT));
    }

    List<LogEntry> read(long fromIndex, long toIndex, int maxBytes) {
        files.checkAlive();
        // Taken first: entries that are settled meanwhile are then in this view, in the segments, or in both.
        YoungEntries young = young();
        boolean isYoung = fromIndex > young.settled().index()
                && (files.ifMade().isEmpty() || toIndex <= young.last().index());
        List<LogEntry> settled = isYoung && files.damage().first().isEmpty()
                ? List.of()
                : files.look("read from index " + fromIndex, reader -> reader.read(fromIndex, toIndex, maxBytes));
        return young.read(settled, fromIndex, toIndex, maxBytes);
    }

    List<LogEntry> entriesOfType(EntryType type, long fromIndex) {
        YoungEntries young = young();
        List<LogEntry> found = new ArrayList<>();
        if (files.aliveIfMade().isPresent()) {
            found.addAll(files.look("read from index " + fromIndex, reader -> reader.entriesOfType(type, fromIndex)));
        }
        long next = found.isEmpty() ? fromIndex : found.get(found.size() - 1).index() + 1;
        young.from(next).stream().filter(entry -> entry.type() == type).forEach(found::add);
        return found;
    }

    long indexOfOffset(long offset) {
        YoungEntries young = young();
        long written = files.ifMade().map(now -> now.end().last().index()).orElse(0L);
        if (!young.isEmpty()
                && written < young.last().index()
                && offset >= young.all().get(0).baseOffset()) {
            return young.find(0, entry -> entry.baseOffset() > offset) - 1;
        }
        return files.look("look up offset " + offset, reader -> reader.indexOfOffset(offset));
    }

    long indexOfTimestamp(long millis, long latestMillis, long lastIndex) {
        if (segments().stream().anyMatch(segment -> segment.maxTimestampMillis() > latestMillis)) {
            // Only the search in segments can weigh future timestamps against their neighbours.
            writes.settle();
        }
        YoungEntries young = young();
        long found = files.aliveIfMade().isEmpty()
                ? 1
                : files.look(
                        "look up time " + millis, reader -> reader.indexOfTimestamp(millis, latestMillis, lastIndex));
        return found <= young.settled().index() ? found : young.find(found, entry -> entry.timestampMillis() >= millis);
    }
}
