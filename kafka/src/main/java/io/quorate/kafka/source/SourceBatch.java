/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.node.api.StoredBatch;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchFilter;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.Compression;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * One batch of the source, and its way into the format that Quorate stores (docs/internals/record-batch.md).
 *
 * <p>The records stay closed unless the batch has holes, begins too early, or has an old format. The flag for a delete horizon
 * goes, but the base timestamp stays: it then holds the horizon, and the times of the records are relative to it.
 */
final class SourceBatch {
    private static final int EPOCH_AT = 12;
    private static final int CRC_AT = 17;
    private static final int ATTRIBUTES_AT = 21;
    private static final int LAST_DELTA_AT = 23;
    private static final int PRODUCER_AT = 43;
    private static final int COUNT_AT = 57;
    private static final int HEADER_BYTES = 61;
    private static final int CODEC_BITS = 7;

    /** A message of magic 0 without key and value. */
    private static final int MIN_BYTES = 26;

    /** Each old message becomes a batch, whose objects are much larger than a small message. */
    private static final int MIN_OPENED_BYTES = 1 << 10;

    /** A record lies before the end of the batch that came before it. */
    static final class BackwardsException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        BackwardsException(long offset, long reached) {
            super("offset " + offset + " follows offset " + (reached - 1));
        }
    }

    private final ByteBuffer bytes;
    private final MutableRecordBatch kafka;
    private long openedBytes;

    private SourceBatch(ByteBuffer bytes, MutableRecordBatch kafka) {
        this.bytes = bytes;
        this.kafka = kafka;
    }

    /** Takes a batch of this size from the buffer, and checks its checksum. */
    static SourceBatch verify(ByteBuffer from, long size) throws InvalidBatchException {
        if (size < MIN_BYTES) {
            throw new InvalidBatchException("it says that it has " + size + " bytes");
        }
        ByteBuffer bytes = from.slice(from.position(), (int) size);
        from.position(from.position() + (int) size);
        MutableRecordBatch batch =
                MemoryRecords.readableRecords(bytes).batches().iterator().next();
        batch.ensureValid();
        SourceBatch verified = new SourceBatch(bytes, batch);
        if (!verified.isOld() && (verified.count() < 0 || verified.holes() < 0 || bytes.getInt(LAST_DELTA_AT) < 0)) {
            throw new InvalidBatchException(
                    "it has " + verified.count() + " records up to the offset delta " + bytes.getInt(LAST_DELTA_AT));
        }
        if (verified.nextOffset() <= 0) {
            throw new InvalidBatchException("its last offset is " + batch.lastOffset());
        }
        return verified;
    }

    /** Its {@code baseOffset} and its iterator would decompress an old format without a limit. */
    MutableRecordBatch kafka() {
        return kafka;
    }

    long nextOffset() {
        return kafka.lastOffset() + 1;
    }

    boolean needsOpening(long fromOffset) {
        return isOld() || (count() > 0 && (holes() > 0 || kafka.baseOffset() < fromOffset));
    }

    /** The size of the records that {@link #store} has looked at. */
    long openedBytes() {
        return openedBytes;
    }

    /**
     * Returns the records from an offset on. That is one batch or none, unless they had to be compressed again and have grown.
     *
     * @param reached the end of the batch before, below which this one may have no record
     */
    List<StoredBatch> store(long fromOffset, long reached) throws InvalidBatchException {
        if (isOld()) {
            return storeOld(fromOffset, reached);
        }
        if (count() == 0) {
            return List.of();
        }
        if (!needsOpening(fromOffset)) {
            return List.of(copy(bytes, nextOffset()));
        }
        StoredBatch whole = copy(bytes, holes() == 0 ? nextOffset() : lastRecordOffset() + 1);
        RecordBatch opened = whole.open();
        openedBytes = opened.uncompressedBytes();
        BitSet kept = new BitSet();
        boolean keepsBase = false;
        for (RecordCursor record = opened.cursor(); record.next(); ) {
            kept.set(record.index(), record.offset() >= fromOffset);
            keepsBase |= record.offset() == whole.baseOffset() && record.offset() >= fromOffset;
        }
        return keepsBase
                ? List.of(whole)
                : BatchFilter.keep(opened, kept).stream().map(whole::part).toList();
    }

    /** The cleaner leaves the header's last offset as it was, even if that record is gone. */
    private long lastRecordOffset() throws InvalidBatchException {
        ByteBuffer records = expand(bytes.slice(HEADER_BYTES, bytes.limit() - HEADER_BYTES));
        int delta = 0;
        while (records.hasRemaining()) {
            int length = ByteUtils.readVarint(records);
            ByteBuffer record = records.slice(records.position(), length);
            records.position(records.position() + length);
            // The attributes and the timestamp come first.
            ByteUtils.readVarlong(record.position(1));
            delta = ByteUtils.readVarint(record);
        }
        if (delta < count() - 1 || delta > bytes.getInt(LAST_DELTA_AT)) {
            throw new InvalidBatchException("its last record has the offset delta " + delta);
        }
        return kafka.baseOffset() + delta;
    }

    /**
     * A compressed message of magic 0 or 1 wraps others, and has the offset of the last one. The inner offsets of magic 1 are
     * relative. The wrapper's append time counts for all.
     */
    private List<StoredBatch> storeOld(long fromOffset, long reached) throws InvalidBatchException {
        Record outer = (Record) kafka;
        if (kafka.isCompressed() && (!outer.hasValue() || kafka.compressionType() == CompressionType.ZSTD)) {
            throw new InvalidBatchException("it is no compressed message of magic " + kafka.magic());
        }
        ByteBuffer plain = kafka.isCompressed() ? expand(outer.value()) : bytes;
        openedBytes = Math.max(MIN_OPENED_BYTES, plain.remaining());
        MemoryRecords messages = MemoryRecords.readableRecords(plain);
        long lastInner = -1;
        for (MutableRecordBatch message : messages.batches()) {
            message.ensureValid();
            if (message.magic() != kafka.magic() || message.isCompressed() || message.lastOffset() <= lastInner) {
                throw new InvalidBatchException("its message after offset " + lastInner + " is malformed");
            }
            lastInner = message.lastOffset();
        }
        if (lastInner < 0 || lastInner > kafka.lastOffset() || messages.validBytes() != messages.sizeInBytes()) {
            throw new InvalidBatchException("its messages do not end at offset " + kafka.lastOffset());
        }
        long shift = kafka.magic() == 0 ? 0 : kafka.lastOffset() - lastInner;
        MemoryRecordsBuilder builder = null;
        for (MutableRecordBatch message : messages.batches()) {
            long offset = shift + message.lastOffset();
            if (offset < reached) {
                throw new BackwardsException(offset, reached);
            }
            if (offset >= fromOffset) {
                if (builder == null) {
                    builder = MemoryRecords.builder(
                            ByteBuffer.allocate(HEADER_BYTES + bytes.limit()),
                            codec(),
                            TimestampType.CREATE_TIME,
                            offset);
                }
                Record record = (Record) message;
                builder.appendWithOffset(
                        offset,
                        hasAppendTime() ? kafka.maxTimestamp() : record.timestamp(),
                        record.key(),
                        record.value());
            }
        }
        return builder == null
                ? List.of()
                : List.of(copy(builder.build().buffer().slice(), shift + lastInner + 1));
    }

    /** Copies a batch of magic 2 without its producer and flags. Its own array lets the log keep it without the response. */
    private StoredBatch copy(ByteBuffer batch, long nextOffset) throws InvalidBatchException {
        byte[] array = new byte[batch.limit()];
        batch.get(0, array);
        long baseOffset = batch.getLong(0);
        int count = batch.getInt(COUNT_AT);
        Arrays.fill(array, PRODUCER_AT, COUNT_AT, (byte) -1);
        ByteBuffer stored = ByteBuffer.wrap(array)
                .putInt(0, array.length)
                .putInt(Integer.BYTES, BatchHeader.VERSION_2 << 24)
                .putInt(EPOCH_AT, 0)
                .putShort(ATTRIBUTES_AT, (short) (batch.getShort(ATTRIBUTES_AT) & CODEC_BITS))
                .putInt(LAST_DELTA_AT, (int) (nextOffset - 1 - baseOffset));
        CRC32C crc = new CRC32C();
        crc.update(array, ATTRIBUTES_AT, array.length - ATTRIBUTES_AT);
        stored.putInt(CRC_AT, (int) crc.getValue());
        BatchHeader.verify(array, 0, array.length, (int) (nextOffset - baseOffset - count));
        long appendTimeMillis = hasAppendTime() ? Math.max(0, kafka.maxTimestamp()) : 0;
        return new StoredBatch(baseOffset, nextOffset, count, 0, appendTimeMillis, Payload.wrap(array));
    }

    private ByteBuffer expand(ByteBuffer records) throws InvalidBatchException {
        Compression compression = Compression.named(kafka.compressionType().name);
        if (kafka.magic() > 0 || compression != Compression.LZ4) {
            return compression.expand(records);
        }
        // With magic 0, the frames of LZ4 have a wrong checksum, which only Kafka's reader takes. Its blocks are small.
        try (InputStream stream = codec().wrapForInput(records, kafka.magic(), BufferSupplier.NO_CACHING)) {
            byte[] plain = stream.readNBytes(RecordBatch.MAX_UNCOMPRESSED_BYTES + 1);
            if (plain.length > RecordBatch.MAX_UNCOMPRESSED_BYTES) {
                throw new IOException("they expand beyond " + RecordBatch.MAX_UNCOMPRESSED_BYTES + " bytes");
            }
            return ByteBuffer.wrap(plain);
        } catch (IOException malformed) {
            throw new InvalidBatchException("its records cannot be decompressed with lz4: " + malformed.getMessage());
        }
    }

    private org.apache.kafka.common.compress.Compression codec() {
        return org.apache.kafka.common.compress.Compression.of(kafka.compressionType())
                .build();
    }

    private boolean isOld() {
        return kafka.magic() < 2;
    }

    private boolean hasAppendTime() {
        return kafka.timestampType() == TimestampType.LOG_APPEND_TIME;
    }

    private int count() {
        return bytes.getInt(COUNT_AT);
    }

    private long holes() {
        return bytes.getInt(LAST_DELTA_AT) + 1L - count();
    }
}
