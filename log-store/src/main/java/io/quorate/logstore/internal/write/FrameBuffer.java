/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.internal.format.FrameFormat;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.raft.log.Payload;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The memory in which frames are assembled before they are written. A payload is copied and checksummed in one pass:
 * its checksum is combined from the checksums of the sectors that it fills. One thread at a time.
 */
final class FrameBuffer {
    /** A piece of this size stays in the processor's L1 cache between copy and checksum. A multiple of a sector. */
    private static final int PIECE_BYTES = 16 << 10;

    /**
     * The size and alignment of a huge page. If the system provides one, the disk gets a large write as one piece of
     * memory. Otherwise it gets a piece per 4 KiB, and may have to split the write.
     */
    private static final int LARGE_PAGE_BYTES = 2 << 20;

    private static final byte[] ZEROS = new byte[FrameFormat.ALIGNMENT];

    private final ByteBuffer bytes;
    private final boolean bySector;
    private final CRC32C crc = new CRC32C();

    /** The checksums of the sectors that payloads fill completely, in order. */
    private final int[] sectorChecksums;

    private int sectorCount;

    /** The place in {@link #sectorChecksums} of the last payload's first checksum. */
    private int firstSector;

    /**
     * Allocates the buffer.
     *
     * @param capacityBytes a multiple of {@code blockBytes}
     * @param blockBytes unit of direct writes, or 1 to write through the cache
     */
    FrameBuffer(int capacityBytes, int blockBytes) {
        int alignment = capacityBytes > LARGE_PAGE_BYTES / 2 ? LARGE_PAGE_BYTES : blockBytes;
        bytes = ByteBuffer.allocateDirect((capacityBytes + alignment - 1 & -alignment) + alignment - 1)
                .alignedSlice(alignment)
                .slice(0, capacityBytes);
        bySector = blockBytes >= SectorChecksums.SECTOR_BYTES;
        sectorChecksums = new int[bySector ? capacityBytes / SectorChecksums.SECTOR_BYTES : 0];
    }

    /** The memory. {@link #put} writes at its position. */
    ByteBuffer bytes() {
        return bytes;
    }

    void clear() {
        bytes.clear();
        sectorCount = 0;
    }

    /** Adds a payload and its padding, and returns their checksum. They must fit. */
    int put(Payload payload) {
        firstSector = sectorCount;
        return copy(payload);
    }

    /**
     * Passes the sector checksums of the last payload to {@code output}.
     *
     * @param payloadAt the payload's position in this buffer
     * @param position the file position of this buffer's first byte
     */
    void noteChecksums(Payload payload, int payloadAt, SegmentOutput output, long position) {
        int sectors = sectors(payloadAt, payload.size());
        if (sectors > 0) {
            output.note(bytes, position, position + payloadAt + lead(payloadAt), sectorChecksums, firstSector, sectors);
        }
    }

    /** The number of bytes from {@code at} to the next sector boundary. */
    private static int lead(int at) {
        return -at & SectorChecksums.SECTOR_BYTES - 1;
    }

    /** The number of whole sectors inside a payload at {@code at}. */
    private int sectors(int at, int size) {
        return bySector ? Math.max(0, size - lead(at)) / SectorChecksums.SECTOR_BYTES : 0;
    }

    private int copy(Payload payload) {
        int lead = lead(bytes.position());
        int sectors = sectors(bytes.position(), payload.size());
        if (sectors == 0) {
            return copy(payload, 0, payload.size());
        }
        int checksum = copySectors(payload, lead, sectors, copy(payload, 0, lead));
        int done = lead + sectors * SectorChecksums.SECTOR_BYTES;
        int rest = payload.size() - done;
        return CombinedChecksum.with(checksum, copy(payload, done, rest), FrameFormat.paddedBytes(rest));
    }

    /**
     * Copies a part of the payload and its padding, and returns their checksum. Works in pieces, so that a large
     * payload is loaded from memory only once.
     */
    private int copy(Payload payload, int from, int count) {
        crc.reset();
        for (int done = 0; done < count; ) {
            int piece = Math.min(PIECE_BYTES, count - done);
            crc.update(payload.array(), payload.arrayOffset() + from + done, piece);
            bytes.put(payload.array(), payload.arrayOffset() + from + done, piece);
            done += piece;
        }
        int padding = FrameFormat.paddedBytes(count) - count;
        crc.update(ZEROS, 0, padding);
        bytes.put(ZEROS, 0, padding);
        return (int) crc.getValue();
    }

    /** Copies whole sectors, and returns the checksum {@code before} extended by them. */
    private int copySectors(Payload payload, int from, int sectors, int before) {
        byte[] source = payload.array();
        int at = payload.arrayOffset() + from;
        int checksum = before;
        for (int sector = 0; sector < sectors; sector++) {
            if (sector % (PIECE_BYTES / SectorChecksums.SECTOR_BYTES) == 0) {
                bytes.put(source, at, Math.min(PIECE_BYTES, (sectors - sector) * SectorChecksums.SECTOR_BYTES));
            }
            crc.reset();
            crc.update(source, at, SectorChecksums.SECTOR_BYTES);
            int sum = (int) crc.getValue();
            sectorChecksums[sectorCount++] = sum;
            checksum = CombinedChecksum.withSector(checksum, sum);
            at += SectorChecksums.SECTOR_BYTES;
        }
        return checksum;
    }
}
