/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a batch with only some of its records, for compaction. The records keep their offsets, timestamps and bytes.
 *
 * <p>The result has version 2 and the same codec. It spans the offsets from its first record to its last, because some of
 * Kafka's clients hang on a batch that ends in a hole. The offset deltas are those that a cursor gives, and never those
 * that a producer wrote.
 */
public final class BatchFilter {
    /** A result may outgrow the original up to this size, which every reader takes. */
    private static final int ALWAYS_FITTING_BYTES = 512 << 10;

    /** A batch at its place in a partition. Its bytes start at 0 of the buffer's array. */
    public record Piece(long baseOffset, long nextOffset, int recordCount, ByteBuffer bytes) {}

    private BatchFilter() {}

    /**
     * Keeps the records with these {@linkplain RecordCursor#index indexes}. That gives one batch, or none. It gives several
     * if one would be too large, for example because the producer compressed better than this node does.
     *
     * @throws IllegalArgumentException if a record is malformed
     */
    public static List<Piece> keep(RecordBatch batch, BitSet indexes) {
        return keep(batch, batch.cursor(), indexes);
    }

    /**
     * Like {@link #keep(RecordBatch, BitSet)}, but reads only the records after a cursor.
     *
     * @param start a cursor of this batch, before the first of the indexes; it does not move
     */
    public static List<Piece> keep(RecordBatch batch, RecordCursor start, BitSet indexes) {
        List<Piece> pieces = new ArrayList<>();
        try {
            keep(batch, start, indexes, 0, indexes.length(), pieces);
        } catch (InvalidBatchException | IOException e) {
            throw new IllegalArgumentException("cannot rewrite the batch at offset " + batch.baseOffset, e);
        }
        return pieces;
    }

    private static void keep(
            RecordBatch batch, RecordCursor start, BitSet indexes, int from, int to, List<Piece> pieces)
            throws InvalidBatchException, IOException {
        int first = indexes.nextSetBit(from);
        int last = indexes.previousSetBit(to - 1);
        if (first < 0 || first > last) {
            return;
        }
        Piece piece = rewrite(batch, start, indexes, first, last);
        int maxBytes = Math.max(ALWAYS_FITTING_BYTES, batch.header().sizeBytes());
        if (piece != null && (first == last || piece.bytes().limit() <= maxBytes)) {
            pieces.add(piece);
        } else {
            int middle = (first + last + 1) >>> 1;
            keep(batch, start, indexes, first, middle, pieces);
            keep(batch, start, indexes, middle, last + 1, pieces);
        }
    }

    /** Null if the records are more than a compressed batch may have. Real offset deltas can be longer than a producer's. */
    private static @Nullable Piece rewrite(RecordBatch batch, RecordCursor start, BitSet indexes, int first, int last)
            throws InvalidBatchException, IOException {
        BatchHeader old = batch.header();
        BoundedBytes out = new BoundedBytes(0, Integer.MAX_VALUE / 2);
        out.reserve(Version2Header.BYTES
                + (long) batch.uncompressedBytes()
                        * indexes.get(first, last + 1).cardinality()
                        / old.recordCount());
        out.advance(Version2Header.BYTES);
        long baseOffset = 0;
        long maxTimestamp = Version2Header.ABSENT;
        int count = 0;
        RecordCursor record = start.rest();
        while (record.index() < last && record.next()) {
            if (record.index() >= first && indexes.get(record.index())) {
                baseOffset = count++ == 0 ? record.offset() : baseOffset;
                maxTimestamp = Math.max(maxTimestamp, old.baseTimestamp() + record.timestampDelta());
                write(record, record.offset() - baseOffset, out);
            }
        }
        if (old.compression() != Compression.NONE) {
            int length = out.size() - Version2Header.BYTES;
            if (length > RecordBatch.MAX_UNCOMPRESSED_BYTES && first < last) {
                return null;
            }
            byte[] plain = out.array();
            out = new BoundedBytes(0, RecordBatch.MAX_BYTES);
            out.write(plain, 0, Version2Header.BYTES);
            Codecs.of(old.compression()).compress(plain, Version2Header.BYTES, length, out);
        }
        long sequence = BatchHeader.wrapSequence(old.baseSequence() + baseOffset - batch.baseOffset);
        boolean hasProducer = BatchHeader.fitsVersion2(old.producerId(), old.producerEpoch(), sequence);
        long nextOffset = record.offset() + 1;
        new BatchHeader(
                        out.size(),
                        old.attributes(),
                        count,
                        hasProducer ? old.producerId() : 0,
                        old.producerEpoch(),
                        sequence,
                        old.baseTimestamp(),
                        maxTimestamp,
                        BatchHeader.VERSION_2)
                .write(out.array(), (int) (nextOffset - baseOffset - count));
        return new Piece(baseOffset, nextOffset, count, ByteBuffer.wrap(out.array(), 0, out.size()));
    }

    private static void write(RecordCursor record, long offsetDelta, BoundedBytes out) throws IOException {
        ByteBuffer fields = record.fieldsOfVersion2();
        long timestamp = Varint.zigzag(record.timestampDelta());
        long offset = Varint.zigzag(offsetDelta);
        long body = 1L + Varint.sizeOf(timestamp) + Varint.sizeOf(offset) + fields.remaining();
        out.reserve(Varint.MAX_BYTES + body);
        int at = Varint.write(out.array(), out.size(), Varint.zigzag(body));
        out.array()[at++] = 0;
        at = Varint.write(out.array(), at, timestamp);
        at = Varint.write(out.array(), at, offset);
        out.advance(at - out.size());
        out.write(fields.array(), fields.position(), fields.remaining());
    }
}
