/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a batch for a reader that knows only version 1. A compressed batch may grow beyond the largest message that
 * the reader accepts, so the result comes in pieces. Each piece is a batch of its own, and ends at a hole in the
 * offsets. Not thread-safe.
 *
 * <p>Version 1 has no null value. Such a record gets an empty value and, if it has room for one more header, the header
 * {@link #NULL_HEADER}.
 */
public final class Version1Pieces {
    /** Marks a record whose value is null in the log. */
    public static final String NULL_HEADER = "quorate.null";

    /**
     * A batch of version 1.
     *
     * @param firstIndex offset of its first record, counted from the start of the original batch
     */
    public record Piece(int firstIndex, int recordCount, ByteString bytes) {}

    private final BatchHeader header;
    private final RecordCursor cursor;
    private final long baseOffset;
    private final int fromIndex;
    private final int maxBytes;
    private final int expectedBytes;

    /** Whether the cursor is at a record that did not fit into the previous piece. */
    private boolean leftOver;

    /**
     * @param fromIndex this many offsets at the start of the batch are left out
     * @param maxBytes size limit of a piece; only a piece with a single record can be larger
     */
    public Version1Pieces(RecordBatch batch, int fromIndex, int maxBytes) {
        this.header = batch.header();
        this.cursor = batch.cursor();
        this.baseOffset = batch.baseOffset;
        this.fromIndex = fromIndex;
        this.maxBytes = Math.min(maxBytes, RecordBatch.MAX_BYTES);
        this.expectedBytes = Math.min(maxBytes, batch.uncompressedBytes());
    }

    /**
     * Returns the next piece, or null after the last one.
     *
     * @throws InvalidBatchException if a record is malformed, or has too many headers for version 1
     */
    public @Nullable Piece next() throws InvalidBatchException {
        if (!leftOver && !nextRecord()) {
            return null;
        }
        int firstIndex = offsetDelta();
        RecordBatchBuilder piece = new RecordBatchBuilder(expectedBytes);
        do {
            leftOver = offsetDelta() != firstIndex + piece.recordCount() || !addIfRoom(piece);
        } while (!leftOver && nextRecord());
        long sequence = header.producerId() == 0 ? 0 : header.baseSequence() + firstIndex;
        return new Piece(
                firstIndex,
                piece.recordCount(),
                piece.buildView(header.producerId(), header.producerEpoch(), sequence));
    }

    private int offsetDelta() {
        return (int) (cursor.offset() - baseOffset);
    }

    private boolean nextRecord() throws InvalidBatchException {
        while (cursor.next()) {
            if (offsetDelta() >= fromIndex) {
                return true;
            }
        }
        return false;
    }

    private boolean addIfRoom(RecordBatchBuilder piece) throws InvalidBatchException {
        byte[] key = cursor.hasKey() ? cursor.key() : null;
        List<RecordHeader> headers = cursor.headers();
        if (headers.size() > RecordBatch.MAX_HEADERS) {
            if (piece.recordCount() > 0) {
                return false;
            }
            throw new InvalidBatchException("record " + cursor.index() + " has " + headers.size()
                    + " headers, and a reader that knows only version 1 takes " + RecordBatch.MAX_HEADERS
                    + "; upgrade the reader");
        }
        if (!cursor.hasValue() && headers.size() < RecordBatch.MAX_HEADERS) {
            headers = new ArrayList<>(headers);
            headers.add(new RecordHeader(NULL_HEADER, new byte[0]));
        }
        long most = RecordBatchBuilder.maxRecordBytes(key == null ? -1 : key.length, cursor.valueLength(), headers);
        if (piece.recordCount() > 0 && piece.sizeBytes() + most > maxBytes) {
            return false;
        }
        piece.append(cursor.timestamp(), key, cursor.value(), headers);
        return true;
    }
}
