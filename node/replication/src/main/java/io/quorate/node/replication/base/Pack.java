/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.base;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A manifest's row for one pack. A pack has at least one batch. Compaction writes each key at most once. The archive writes
 * <em>verbatim</em> packs, which have all entries of a part of the log, and no index of keys. The content:
 *
 * <pre>
 *   magic, version
 *   batches    each after a header: offsets, generation, append time
 *   marks      a sparse index of the batches, by offset and time
 *   keys       sorted by their hash; each with the number of its record and the position of its batch
 *   row        at the end of the last block, in case the manifest is lost
 * </pre>
 *
 * <p>The magic is "QRTPACK\n". Fields have 8 bytes, unless a size is given:
 *
 * <pre>
 *   batch   base offset | offsets that it spans (4) | records (4) | generation | append time | size (4) | the record batch
 *   mark    position and base offset of a batch | highest append time up to the next mark, at least 16 KiB further on
 *   key     the first 16 bytes of its SHA-256 | position of its batch (5) | its number among the records with keys (3)
 *   row     step (24) | part (4) | first offset | next offset | position of the marks | marks (4) | records | keys (4)
 *           records without a key | tombstones (4) | undecodable batches (4) | offsets of the first tombstone and of the
 *           first undecodable batch | lowest and highest append time | highest record time
 * </pre>
 *
 * <p>In version 2, a mark ends with the highest record time up to the next mark, and the row sets the highest bit of its marks.
 *
 * <p>In a verbatim pack, an entry without records is a batch that spans no offset, and has its type in place of the number
 * of records. A full pack negates that number for an aborted batch. A skip is a batch with offsets and 0 records, so
 * the pack may begin or end with a hole.
 *
 * @param part counts the packs of the step, from 0
 * @param baseOffset of its first record
 * @param nextOffset after its last record
 * @param batchBytes the size of the content before the marks
 * @param hasRecordTimes whether it has version 2
 * @param firstTombstoneOffset {@link #NO_OFFSET} if it has none
 * @param firstUndecodableOffset of the first batch whose records are malformed; {@link #NO_OFFSET} if it has none
 * @param maxRecordMillis see {@link OpenBatch#maxRecordMillis}
 * @param location present if the pack is only in the archive
 */
public record Pack(
        StepName step,
        int part,
        long baseOffset,
        long nextOffset,
        long batchBytes,
        int marks,
        boolean hasRecordTimes,
        long records,
        int keys,
        long keylessRecords,
        int tombstones,
        int undecodableBatches,
        long firstTombstoneOffset,
        long firstUndecodableOffset,
        long minAppendMillis,
        long maxAppendMillis,
        long maxRecordMillis,
        Optional<Location> location) {
    public static final long NO_OFFSET = Long.MAX_VALUE;

    public static final String SUFFIX = ".pack";
    static final String MAGIC = "QRTPACK\n";
    static final int ROW_BYTES = StepName.BYTES + 5 * Integer.BYTES + 10 * Long.BYTES;
    static final int BATCH_HEADER_BYTES = 36;
    private static final int MARKS_IN_ROW = StepName.BYTES + Integer.BYTES + 3 * Long.BYTES;
    static final int KEY_BYTES = 24;

    /** A mark is set at the first batch that starts this far after the previous mark. */
    static final int MARK_INTERVAL_BYTES = 16 << 10;

    /** In version 2, that distance is at least this part of the previous mark's position. So 40 GiB take 10 MB of marks. */
    private static final int MARK_SHARE = 1 << 16;

    /** In the last 8 bytes of a key, the position is above this many bits of the record's number. */
    static final int NUMBER_BITS = 24;

    public static String nameOf(StepName step, int part) {
        return step + "-" + part + SUFFIX;
    }

    public String name() {
        return nameOf(step, part);
    }

    /** Compaction counts each batch as one with keys, without keys, or undecodable. */
    public boolean isVerbatim() {
        return keys == 0 && keylessRecords == 0 && undecodableBatches == 0;
    }

    public boolean isLocal() {
        return location.isEmpty();
    }

    public Pack at(Optional<Location> other) {
        return new Pack(
                step,
                part,
                baseOffset,
                nextOffset,
                batchBytes,
                marks,
                hasRecordTimes,
                records,
                keys,
                keylessRecords,
                tombstones,
                undecodableBatches,
                firstTombstoneOffset,
                firstUndecodableOffset,
                minAppendMillis,
                maxAppendMillis,
                maxRecordMillis,
                other);
    }

    public BaseFile file() {
        return new BaseFile(name(), bytes());
    }

    /** The size of the file. */
    public long bytes() {
        return Blocks.fileBytes(positionOfKey(keys) + ROW_BYTES);
    }

    /** The position in the file after the last block with batches. */
    public long endOfBatches() {
        return Blocks.fileBytes(batchBytes);
    }

    /** The position in the file of the first block with marks. */
    public long startOfIndexes() {
        return Blocks.startOfBlock(batchBytes);
    }

    /** Whether this content ends with the row of a pack of this size. A file that has lost whole blocks has only valid CRCs. */
    public static boolean endsWithRow(ByteBuffer content, StepName step, long fileBytes) {
        if (content.remaining() < ROW_BYTES) {
            return false;
        }
        ByteBuffer row = content.slice(content.limit() - ROW_BYTES, ROW_BYTES);
        ByteBuffer name = ByteBuffer.allocate(StepName.BYTES);
        step.write(name);
        return row.slice(0, StepName.BYTES).equals(name.flip()) && read(row).bytes() == fileBytes;
    }

    /** No batch of the mark at this position starts so far after it. */
    static long markInterval(long position, boolean hasRecordTimes) {
        return Math.max(MARK_INTERVAL_BYTES, hasRecordTimes ? position / MARK_SHARE : 0);
    }

    static long positionOfRow(long fileBytes) {
        return fileBytes / Blocks.BYTES * Blocks.CONTENT_BYTES - ROW_BYTES;
    }

    long positionOfMark(int mark) {
        return batchBytes + (long) mark * markBytes();
    }

    int markBytes() {
        return (hasRecordTimes ? 4 : 3) * Long.BYTES;
    }

    long positionOfKey(int key) {
        return positionOfMark(marks) + (long) key * KEY_BYTES;
    }

    static Pack read(ByteBuffer in) {
        boolean hasRecordTimes = in.getInt(in.position() + MARKS_IN_ROW) < 0;
        return new Pack(
                StepName.read(in),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt() & Integer.MAX_VALUE,
                hasRecordTimes,
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                Optional.empty());
    }

    void write(ByteBuffer out) {
        step.write(out);
        out.putInt(part).putLong(baseOffset).putLong(nextOffset);
        out.putLong(batchBytes).putInt(hasRecordTimes ? marks | Integer.MIN_VALUE : marks);
        out.putLong(records).putInt(keys);
        out.putLong(keylessRecords).putInt(tombstones).putInt(undecodableBatches);
        out.putLong(firstTombstoneOffset).putLong(firstUndecodableOffset);
        out.putLong(minAppendMillis).putLong(maxAppendMillis).putLong(maxRecordMillis);
    }
}
