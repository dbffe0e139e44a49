/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.sim;

import static io.quorate.logstore.sim.SimulatedFile.SECTOR_BYTES;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Endless bytes that are zero until they are written. A write replaces whole sectors, so copies can share them, and
 * sectors of zeros take no memory. That lets one heap hold the disks of a large cluster.
 */
final class SparseBytes {
    private static final byte[] ZEROS = new byte[SECTOR_BYTES];

    private byte[][] sectors = new byte[0][];

    byte get(int position) {
        return sector(position / SECTOR_BYTES)[position % SECTOR_BYTES];
    }

    void set(int position, byte value) {
        write(ByteBuffer.wrap(new byte[] {value}), position, 1);
    }

    void read(ByteBuffer target, int position, int count) {
        for (int at = position, end = position + count; at < end; ) {
            int piece = Math.min(end - at, SECTOR_BYTES - at % SECTOR_BYTES);
            target.put(sector(at / SECTOR_BYTES), at % SECTOR_BYTES, piece);
            at += piece;
        }
    }

    void write(ByteBuffer source, int position, int count) {
        for (int at = position, end = position + count; at < end; ) {
            int piece = Math.min(end - at, SECTOR_BYTES - at % SECTOR_BYTES);
            byte[] changed = sector(at / SECTOR_BYTES).clone();
            source.get(changed, at % SECTOR_BYTES, piece);
            put(at / SECTOR_BYTES, Arrays.equals(changed, ZEROS) ? ZEROS : changed);
            at += piece;
        }
    }

    void clearFrom(int position) {
        int number = position / SECTOR_BYTES;
        if (number < sectors.length) {
            write(ByteBuffer.wrap(ZEROS), position, SECTOR_BYTES - position % SECTOR_BYTES);
            Arrays.fill(sectors, number + 1, sectors.length, ZEROS);
        }
    }

    /** Takes the sectors with the numbers {@code from} to {@code to}, exclusive. */
    void takeSectors(SparseBytes other, int from, int to) {
        for (int number = from; number < to; number++) {
            put(number, other.sector(number));
        }
    }

    SparseBytes copy() {
        SparseBytes copy = new SparseBytes();
        copy.sectors = sectors.clone();
        return copy;
    }

    private byte[] sector(int number) {
        return number < sectors.length ? sectors[number] : ZEROS;
    }

    @SuppressWarnings("ReferenceEquality") // All empty sectors share one array.
    private void put(int number, byte[] sector) {
        int known = sectors.length;
        if (number >= known) {
            if (sector == ZEROS) {
                return;
            }
            sectors = Arrays.copyOf(sectors, Math.max(number + 1, known + known / 2));
            Arrays.fill(sectors, known, sectors.length, ZEROS);
        }
        sectors[number] = sector;
    }
}
