/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.internal.format.Hashes;
import io.quorate.logstore.internal.format.IdentityFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a journal file. It holds rounds, each of which starts at a block of 4096 bytes and is never rewritten.
 * A round consists of stripes: up to 16 blocks of content, then one block with their exclusive or. So any one block of
 * a stripe can be computed from the others.
 *
 * <p>Every sector of 512 bytes says where it belongs:
 * <pre>
 *   0  488  content, or parity
 * 488    8  lap: rises whenever a file is begun again
 * 496    4  first block of the round
 * 500    4  size of the round's content in bytes
 * 504    4  size of the file in blocks
 * 508    4  CRC32C of the owner's seed (8), the sector's position (8) and the 508 bytes before
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class Sectors {
    static final int BYTES = 512;
    static final int CONTENT_BYTES = 488;
    static final int PER_BLOCK = 8;
    static final int BLOCK_BYTES = PER_BLOCK * BYTES;
    static final int BLOCK_CONTENT_BYTES = PER_BLOCK * CONTENT_BYTES;

    /** The blocks of content in a full stripe. */
    static final int STRIPE_BLOCKS = 16;

    private static final int CHECKSUM_AT = BYTES - Integer.BYTES;
    private static final byte[] ZEROS = new byte[BYTES];

    private final ByteBuffer prefix = ByteBuffer.allocate(2 * Long.BYTES);
    private final CRC32C crc = new CRC32C();

    /** The end of all sectors of one round. */
    record Tag(long lap, int firstBlock, int contentBytes, int fileBlocks) {
        /** The tag of a sector of zeros. */
        static final Tag UNUSED = new Tag(0, 0, 0, 0);

        boolean isAfter(Tag other) {
            return lap != other.lap ? lap > other.lap : firstBlock > other.firstBlock;
        }
    }

    Sectors(IdentityFile owner) {
        prefix.putLong(0, Hashes.seed(owner.node(), 0));
    }

    /** The blocks of a round without its parity. An empty round has one. */
    static int contentBlocks(int contentBytes) {
        return Math.max(0, contentBytes - 1) / BLOCK_CONTENT_BYTES + 1;
    }

    /** All blocks of a round. */
    static int blocks(int contentBytes) {
        int content = contentBlocks(contentBytes);
        return content + (content + STRIPE_BLOCKS - 1) / STRIPE_BLOCKS;
    }

    static long positionOf(int block) {
        return (long) block * BLOCK_BYTES;
    }

    /** Completes the sector that starts at {@code at} in the buffer, and at {@code position} in the file. */
    void seal(ByteBuffer bytes, int at, long position, Tag tag) {
        bytes.putLong(at + 488, tag.lap())
                .putInt(at + 496, tag.firstBlock())
                .putInt(at + 500, tag.contentBytes())
                .putInt(at + 504, tag.fileBlocks());
        bytes.putInt(at + CHECKSUM_AT, checksum(bytes, at, position));
    }

    /** Reads the tag of a sector; null if the sector is damaged. */
    @Nullable
    Tag tagOf(ByteBuffer bytes, int at, long position) {
        if (Arrays.equals(bytes.array(), at, at + BYTES, ZEROS, 0, BYTES)) {
            return Tag.UNUSED;
        }
        return bytes.getInt(at + CHECKSUM_AT) == checksum(bytes, at, position)
                ? new Tag(
                        bytes.getLong(at + 488), bytes.getInt(at + 496), bytes.getInt(at + 500), bytes.getInt(at + 504))
                : null;
    }

    private int checksum(ByteBuffer bytes, int at, long position) {
        crc.reset();
        crc.update(prefix.putLong(Long.BYTES, position).array());
        crc.update(bytes.array(), at, CHECKSUM_AT);
        return (int) crc.getValue();
    }
}
