/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.Result;
import io.quorate.node.door.stream.Decoder;
import io.quorate.node.protocol.rpc.TopicRecords;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.v1.TopicRecord;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;

/**
 * One turn of a search on the decode thread, and then its result. It scans a few whole batches from the oldest to the
 * newest. A search forwards keeps the first matches, and a search backwards the last ones.
 */
final class BatchScan {
    final Matches matches;

    /** The scan has covered the offsets from {@code fromOffset} to before {@code nextOffset}. */
    final long fromOffset;

    long nextOffset;
    long scannedBytes;
    long undecodableRecords;

    private final Query query;
    private final int partition;
    private final Decoder.Job job;

    BatchScan(Query query, int partition, long lowWatermark, Decoder.Job job) {
        this.query = query;
        this.partition = partition;
        this.job = job;
        this.matches = new Matches(query.limit());
        // Backwards, the scan takes the start of its first batch too, or the next one would decompress it again.
        long batchStart = job.entries().stream()
                .filter(entry -> entry.nextOffset() > job.fromOffset())
                .findFirst()
                .orElseThrow()
                .baseOffset();
        this.fromOffset = query.backwards() ? Math.max(lowWatermark, batchStart) : job.fromOffset();
        this.nextOffset = fromOffset;
    }

    /** Scans at least one batch, and opens no further one after {@code maxBytes}. */
    Result<BatchScan> run(long maxBytes) {
        for (LogEntry entry : job.entries()) {
            if (scannedBytes >= maxBytes || (!query.backwards() && matches.isFull())) {
                break;
            }
            long end = Math.min(entry.nextOffset(), job.endOffset());
            try {
                if (nextOffset < end) {
                    scan(entry, end);
                }
            } catch (InvalidBatchException invalid) {
                undecodableRecords += end - nextOffset;
                nextOffset = end;
            } catch (CodecUnavailableException missing) {
                return new Result.Refused<>(BatchDecoder.cannotDecompress(entry, missing));
            }
        }
        return new Result.Ok<>(this);
    }

    private void scan(LogEntry entry, long end) throws InvalidBatchException {
        Payload stored = entry.payload();
        // A batch that fails may have been decompressed up to the limit.
        scannedBytes += RecordBatch.MAX_UNCOMPRESSED_BYTES;
        RecordBatch batch = RecordBatch.of(stored.array(), stored.arrayOffset(), stored.size());
        scannedBytes += batch.uncompressedBytes() - RecordBatch.MAX_UNCOMPRESSED_BYTES;
        RecordCursor cursor = batch.cursor();
        while (nextOffset < end && cursor.next()) {
            if (entry.baseOffset() + cursor.index() < nextOffset) {
                continue;
            }
            if (query.filter().matches(cursor)) {
                TopicRecord record =
                        TopicRecords.of(partition, BatchDecoder.recordAt(cursor, entry), query.maxValueBytes());
                if (query.backwards()) {
                    matches.push(record);
                } else if (!matches.offer(record)) {
                    return;
                }
            }
            nextOffset++;
        }
    }
}
