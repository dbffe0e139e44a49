/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.timestamps;

import io.quorate.node.api.RecordSearch;
import io.quorate.node.api.RecordSearch.Match;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link RecordSearch}: it looks at every record of a few entries. The highest timestamp in a batch's
 * header is of no use for that, because no server has checked it, and some of Kafka's clients leave it at -1.
 *
 * <p>Only records that cannot be decoded are judged by their header. If one of them may match, the search ends at the
 * first of them. The reader then gets them all, or is told that it cannot.
 */
public final class TimestampScan {
    /** A step ends after this many decompressed bytes, so that other reads get their turn on the thread. */
    private static final long MAX_DECODED_BYTES = 2 << 20;

    private static final long NONE = -1;

    private final RecordSearch search;
    private final long lowWatermark;
    private long wantedMillis;
    private long maxRecordMillis = NONE;
    private long decodedBytes;
    private @Nullable Match match;

    /** @param wantedMillis the lowest timestamp that matches; 0 or more */
    public TimestampScan(RecordSearch search, long wantedMillis, long lowWatermark) {
        this.search = search;
        this.wantedMillis = wantedMillis;
        this.lowWatermark = lowWatermark;
    }

    /** Scans at least the first of these consecutive entries, and returns how far it got. */
    public TimestampIndex.Span scan(List<LogEntry> entries) {
        LogEntry last = entries.get(0);
        long sizeBytes = 0;
        long maxAppendMillis = NONE;
        for (int i = 0; i < entries.size() && decodedBytes < MAX_DECODED_BYTES; i++) {
            last = entries.get(i);
            sizeBytes += last.sizeBytes();
            if (last.type() == EntryType.RECORDS) {
                maxAppendMillis = Math.max(maxAppendMillis, last.timestampMillis());
                if (search.byAppendTime() && last.nextOffset() > lowWatermark) {
                    offer(last, Math.max(last.baseOffset(), lowWatermark), last.timestampMillis());
                }
                scanRecords(last);
            }
        }
        return new TimestampIndex.Span(
                last.index() + 1,
                entries.get(0).baseOffset(),
                last.nextOffset(),
                sizeBytes,
                maxRecordMillis,
                maxAppendMillis);
    }

    /** The best of the scanned records. */
    public Optional<Match> match() {
        return Optional.ofNullable(match);
    }

    private void scanRecords(LogEntry entry) {
        Payload stored = entry.payload();
        long unseen = entry.baseOffset();
        try {
            RecordBatch batch = RecordBatch.of(stored.array(), stored.arrayOffset(), stored.size());
            decodedBytes += batch.uncompressedBytes();
            for (RecordCursor record = batch.cursor(); record.next(); ) {
                boolean hasNone = record.timestamp() == 0 && batch.header().baseTimestamp() == NONE;
                long offset = entry.baseOffset() + record.index();
                note(entry, offset, hasNone ? NONE : record.timestamp());
                unseen = offset + 1;
            }
        } catch (InvalidBatchException malformed) {
            if (unseen < entry.nextOffset()) {
                note(entry, Math.min(Math.max(unseen, lowWatermark), entry.nextOffset() - 1), latestClaimed(entry));
            }
            // Finding that out may have taken long.
            decodedBytes = MAX_DECODED_BYTES;
        }
    }

    /** The time of the append stands in for a header that lacks its highest timestamp. */
    private static long latestClaimed(LogEntry entry) {
        BatchHeader header =
                BatchHeader.read(entry.payload().array(), entry.payload().arrayOffset());
        return Math.max(
                header.baseTimestamp(),
                header.maxTimestamp() == NONE ? entry.timestampMillis() : header.maxTimestamp());
    }

    private void note(LogEntry entry, long offset, long millis) {
        maxRecordMillis = Math.max(maxRecordMillis, millis);
        if (!search.byAppendTime() && offset >= lowWatermark) {
            offer(entry, offset, millis);
        }
    }

    private void offer(LogEntry entry, long offset, long millis) {
        boolean isBetter = match == null || (search.sinceMillis().isEmpty() && millis > wantedMillis);
        if (millis >= wantedMillis && isBetter) {
            match = new Match(offset, millis, entry.term());
            wantedMillis = millis;
        }
    }
}
