/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.UnsafeByteOperations;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.door.stream.Decoder.Job;
import io.quorate.node.door.stream.IncomingBatch;
import io.quorate.node.protocol.rpc.PayloadBytes;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.v1.PlainHeader;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadRecord;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import io.quorate.wire.RecordHeader;
import io.quorate.wire.Version1Pieces;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Makes one response of stored batches, for a client that wants plain records or knows only version 1. Each job
 * holds one decompressed batch at a time. Thread-safe.
 */
final class BatchDecoder {
    /** Counted for each record and header, because their objects take more memory than their bytes on the wire. */
    private static final int OBJECT_BYTES = 64;

    /**
     * A response that lacks only its marks.
     *
     * @param sizeBytes size of its records or batches
     */
    record Decoded(ReadResponse.Builder response, long sizeBytes, long nextOffset) {}

    private record OpenBatch(Payload stored, RecordBatch records) {}

    /** The batch in which the last job has stopped. The next job often continues there, and takes it out. */
    private final AtomicReference<@Nullable OpenBatch> unfinished = new AtomicReference<>();

    static boolean isVersion2(Payload batch) {
        return IncomingBatch.headerOf(batch)
                .filter(header -> header.version() == BatchHeader.VERSION_2)
                .isPresent();
    }

    static ReadBatch.Builder asStored(LogEntry entry) {
        return ReadBatch.newBuilder()
                .setBaseOffset(entry.baseOffset())
                .setGeneration(entry.term())
                .setAppendTimeMs(entry.timestampMillis())
                .setBatch(PayloadBytes.toByteString(entry.payload()));
    }

    /**
     * Returns at least one record. The records before a fault come first; the job after them is refused.
     *
     * @param plain true for plain records, which end exactly at the job's end; false for batches of version 1
     */
    Result<Decoded> decode(Job job, boolean plain) {
        Output output = new Output(job);
        output.batch = unfinished.getAndSet(null);
        for (LogEntry entry : job.entries()) {
            if (entry.nextOffset() <= output.nextOffset) {
                continue;
            }
            Optional<Refusal> fault = add(entry, plain, output);
            if (fault.isPresent() && output.isEmpty()) {
                return new Result.Refused<>(fault.get());
            }
            if (output.nextOffset < entry.nextOffset()) {
                break;
            }
            output.batch = null;
        }
        unfinished.set(output.batch);
        return new Result.Ok<>(new Decoded(output.response, output.sizeBytes, output.nextOffset));
    }

    private Optional<Refusal> add(LogEntry entry, boolean plain, Output output) {
        try {
            if (plain) {
                addRecords(entry, output);
            } else if (isVersion2(entry.payload())) {
                addRewritten(entry, output);
            } else {
                output.offer(asStored(entry).build(), entry.nextOffset());
            }
            return Optional.empty();
        } catch (InvalidBatchException invalid) {
            return Optional.of(Refusal.of(
                            Reason.CORRUPT_BATCH,
                            "the batch at offset " + entry.baseOffset()
                                    + " is stored as its producer sent it, but cannot be decoded: "
                                    + invalid.getMessage() + "; to skip it, read from offset " + entry.nextOffset())
                    .with("first_offset", output.nextOffset)
                    .with("next_offset", entry.nextOffset()));
        } catch (CodecUnavailableException missing) {
            return Optional.of(cannotDecompress(entry, missing));
        }
    }

    /** The batch is intact, so the client must not be told to skip it. */
    static Refusal cannotDecompress(LogEntry entry, CodecUnavailableException missing) {
        return Refusal.of(
                Reason.REPLICA_FAILED,
                "this node cannot decompress the batch at offset " + entry.baseOffset() + ": " + missing.getMessage());
    }

    private void addRecords(LogEntry entry, Output output) throws InvalidBatchException {
        RecordCursor cursor = output.open(entry.payload()).cursor();
        while (output.nextOffset < output.job.endOffset() && cursor.next()) {
            boolean wanted = entry.baseOffset() + cursor.index() >= output.nextOffset;
            if (wanted && !output.offer(recordAt(cursor, entry))) {
                return;
            }
        }
    }

    private void addRewritten(LogEntry entry, Output output) throws InvalidBatchException {
        int fromIndex = (int) Math.max(0, output.nextOffset - entry.baseOffset());
        Version1Pieces.Piece piece =
                requireNonNull(new Version1Pieces(output.open(entry.payload()), fromIndex, output.roomBytes()).next());
        long baseOffset = entry.baseOffset() + piece.firstIndex();
        output.offer(
                asStored(entry)
                        .setBaseOffset(baseOffset)
                        .setBatch(piece.bytes())
                        .build(),
                baseOffset + piece.recordCount());
    }

    /** The cursor returns copies, so wrapping them is safe. */
    static ReadRecord recordAt(RecordCursor cursor, LogEntry entry) {
        ReadRecord.Builder record = ReadRecord.newBuilder()
                .setOffset(entry.baseOffset() + cursor.index())
                .setValue(UnsafeByteOperations.unsafeWrap(cursor.value()))
                .setNoValue(!cursor.hasValue())
                .setTimestampMs(cursor.timestamp())
                .setAppendTimeMs(entry.timestampMillis())
                .setGeneration(entry.term());
        if (cursor.hasKey()) {
            record.setKey(UnsafeByteOperations.unsafeWrap(cursor.key()));
        }
        for (RecordHeader header : cursor.headers()) {
            record.addHeaders(PlainHeader.newBuilder()
                    .setName(header.name())
                    .setValue(UnsafeByteOperations.unsafeWrap(header.value()))
                    .setNoValue(!header.hasValue()));
        }
        return record.build();
    }

    /** A response that is being filled. */
    private static final class Output {
        private final Job job;
        private final ReadResponse.Builder response = ReadResponse.newBuilder();
        private long sizeBytes;
        private long objects;
        private long nextOffset;
        private @Nullable OpenBatch batch;

        private Output(Job job) {
            this.job = job;
            this.nextOffset = job.fromOffset();
        }

        RecordBatch open(Payload stored) throws InvalidBatchException {
            if (batch == null || !batch.stored().equals(stored)) {
                // Frees the previous batch before the next one is decompressed.
                batch = null;
                batch = new OpenBatch(stored, RecordBatch.of(stored.array(), stored.arrayOffset(), stored.size()));
            }
            return batch.records();
        }

        boolean isEmpty() {
            return objects == 0;
        }

        int roomBytes() {
            return (int) Math.max(0, job.maxBytes() - sizeBytes - objects * OBJECT_BYTES);
        }

        /** Adds the record and returns true, if it fits. */
        boolean offer(ReadRecord record) {
            // The first record always fits. If its objects are many, the read must be charged for them.
            int surplus = Math.max(0, record.getHeadersCount() - RecordBatch.MAX_HEADERS);
            boolean fits =
                    take(record.getSerializedSize() + surplus * OBJECT_BYTES, 1 + record.getHeadersCount() - surplus);
            if (fits) {
                response.addRecords(record);
                nextOffset = record.getOffset() + 1;
            }
            return fits;
        }

        /** Adds the batch if it fits. */
        void offer(ReadBatch batch, long offsetAfter) {
            if (take(batch.getBatch().size(), 1)) {
                response.addBatches(batch);
                nextOffset = offsetAfter;
            }
        }

        private boolean take(int bytes, int moreObjects) {
            if (!isEmpty() && bytes > roomBytes()) {
                return false;
            }
            sizeBytes += bytes;
            objects += moreObjects;
            return true;
        }
    }
}
