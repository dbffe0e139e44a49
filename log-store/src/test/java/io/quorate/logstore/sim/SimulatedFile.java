/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.sim;

import io.quorate.raft.Prng;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The bytes of one file, both as the running system sees them and as the medium holds them. It tracks the sectors of
 * {@value #SECTOR_BYTES} bytes that may differ between the two. A crash keeps any subset of these.
 */
final class SimulatedFile {
    static final int SECTOR_BYTES = 512;

    /** The unit in which bytes are cached or become unreadable. */
    static final int BLOCK_BYTES = 4096;

    private SparseBytes seen = new SparseBytes();
    private int seenSize;
    private SparseBytes durable = new SparseBytes();
    private int durableSize;
    private final BitSet unforced = new BitSet();
    /** Sectors that a failed force has dropped. The system still sees them, but they are not on the medium. */
    private final BitSet lost = new BitSet();

    /**
     * The original values of rotten bytes, by position. There is one map for {@code seen} and one for {@code durable}.
     */
    private final TreeMap<Integer, Byte> seenRot = new TreeMap<>();

    private final TreeMap<Integer, Byte> durableRot = new TreeMap<>();

    /** Numbers of the blocks that cannot be read. */
    private final TreeSet<Integer> spoilt = new TreeSet<>();

    /** Numbers of the blocks that the system has in memory. */
    private final BitSet cached = new BitSet();

    private int handles;

    /** Rises whenever written bytes reach the medium. */
    private long durableVersion;

    private final long birth;

    /**
     * Creates an empty file.
     *
     * @param birth its creation time, from the disk's counter
     */
    SimulatedFile(long birth) {
        this.birth = birth;
    }

    long birth() {
        return birth;
    }

    int size() {
        return seenSize;
    }

    boolean isSpoilt(long position, int count) {
        Integer block = spoilt.ceiling((int) (position / BLOCK_BYTES));
        return block != null && (long) block * BLOCK_BYTES < Math.min(seenSize, position + count);
    }

    /** Whether a write covers only a part of an unreadable, uncached block. */
    boolean isSpoiltAround(long position, int count) {
        long end = position + count;
        boolean first = position % BLOCK_BYTES != 0 && isOutOfReach((int) (position / BLOCK_BYTES));
        boolean last = end % BLOCK_BYTES != 0 && end < seenSize && isOutOfReach((int) (end / BLOCK_BYTES));
        return first || last;
    }

    private boolean isOutOfReach(int block) {
        return spoilt.contains(block) && !cached.get(block);
    }

    /** Marks these bytes as cached. */
    void cache(long position, int count) {
        if (count > 0) {
            cached.set((int) (position / BLOCK_BYTES), (int) ((position + count - 1) / BLOCK_BYTES) + 1);
        }
    }

    /** Records a write through the cache. The system writes back whole blocks, including their lost sectors. */
    void dirty(long position, int count) {
        int from = (int) (position / BLOCK_BYTES) * BLOCK_BYTES / SECTOR_BYTES;
        int to = (int) ((position + count + BLOCK_BYTES - 1) / BLOCK_BYTES) * BLOCK_BYTES / SECTOR_BYTES;
        for (int sector = lost.nextSetBit(from); sector >= 0 && sector < to; sector = lost.nextSetBit(sector + 1)) {
            unforced.set(sector);
            lost.clear(sector);
        }
    }

    void opened() {
        handles++;
    }

    void closed() {
        handles = Math.max(0, handles - 1);
    }

    int read(ByteBuffer target, long position) {
        int count = (int) Math.max(0, Math.min(target.remaining(), seenSize - position));
        seen.read(target, (int) position, count);
        return count;
    }

    /** Reads the bytes that are on the medium, or that the next force will put there. */
    int readMedium(ByteBuffer target, long position) {
        int start = target.position();
        int count = read(target, position);
        int from = (int) position;
        for (int sector = lost.nextSetBit(from / SECTOR_BYTES);
                sector >= 0 && sector * SECTOR_BYTES < from + count;
                sector = lost.nextSetBit(sector + 1)) {
            for (int at = Math.max(from, sector * SECTOR_BYTES);
                    at < Math.min(from + count, (sector + 1) * SECTOR_BYTES);
                    at++) {
                target.put(start + at - from, durable.get(at));
            }
        }
        return count;
    }

    void write(ByteBuffer source, int count, long position) {
        if (count == 0) {
            return;
        }
        int from = (int) position;
        int end = Math.addExact(from, count);
        int dirtyFrom = Math.min(from, seenSize);
        SortedMap<Integer, Byte> overwritten = seenRot.subMap(from, end);
        // A sector is repaired if it changes up to one of its rotten bytes. An append writes all of those back, and
        // repairs
        // nothing. In a recycled file, a new byte may equal a rotten one by chance, but those before it then differ.
        BitSet mended = new BitSet();
        for (int rotten : overwritten.keySet()) {
            for (int at = Math.max(from, rotten / SECTOR_BYTES * SECTOR_BYTES); at <= rotten; at++) {
                if (seen.get(at) != source.get(source.position() + at - from)) {
                    mended.set(rotten / SECTOR_BYTES);
                }
            }
        }
        seen.write(source, from, count);
        overwritten.keySet().removeIf(at -> mended.get(at / SECTOR_BYTES));
        seenSize = Math.max(seenSize, end);
        unforced.set(dirtyFrom / SECTOR_BYTES, (end + SECTOR_BYTES - 1) / SECTOR_BYTES);
        lost.clear(dirtyFrom / SECTOR_BYTES, (end + SECTOR_BYTES - 1) / SECTOR_BYTES);
        spoilt.subSet(from / BLOCK_BYTES, (end + BLOCK_BYTES - 1) / BLOCK_BYTES).clear();
    }

    void truncate(long size) {
        if (size >= seenSize) {
            return;
        }
        int to = (int) size;
        seen.clearFrom(to);
        seenRot.tailMap(to).clear();
        spoilt.tailSet((to + BLOCK_BYTES - 1) / BLOCK_BYTES).clear();
        unforced.set(to / SECTOR_BYTES, (seenSize + SECTOR_BYTES - 1) / SECTOR_BYTES);
        lost.clear(to / SECTOR_BYTES, (seenSize + SECTOR_BYTES - 1) / SECTOR_BYTES);
        seenSize = to;
    }

    void force() {
        keepSectors(unforced);
        setDurableSize(seenSize);
        unforced.clear();
    }

    /** Models a failed force on Linux: the pages count as clean, but never reached the medium. */
    void forgetUnforced() {
        lost.or(unforced);
        unforced.clear();
    }

    /** Keeps a part of the unforced bytes on the medium. The next run sees exactly the medium. */
    void crash(Prng random, CrashPolicy policy) {
        if (policy.isTorn()) {
            tear(random, policy);
        } else if (policy.keepsBytes()) {
            force();
        }
        seen = durable.copy();
        seenRot.clear();
        seenRot.putAll(durableRot);
        seenSize = durableSize;
        unforced.clear();
        lost.clear();
        cached.clear();
        handles = 0;
    }

    private void tear(Prng random, CrashPolicy policy) {
        if (seenSize != durableSize || !unforced.isEmpty()) {
            // Choose the share first. Independent coin flips would rarely keep all sectors or none.
            int keepInTen =
                    policy == CrashPolicy.RANDOM ? new int[] {0, 5, 10, random.nextInt(11)}[random.nextInt(4)] : 5;
            BitSet kept = new BitSet();
            int unit = -1;
            boolean keepUnit = false;
            for (int sector = unforced.nextSetBit(0); sector >= 0; sector = unforced.nextSetBit(sector + 1)) {
                if (sector / policy.sectorsAtOnce() != unit) {
                    unit = sector / policy.sectorsAtOnce();
                    keepUnit = random.nextInt(10) < keepInTen;
                }
                kept.set(sector, keepUnit);
            }
            int newSize = durableSize;
            if (seenSize != durableSize) {
                int choice = random.nextInt(4);
                if (choice == 1 || choice == 2) {
                    newSize = seenSize;
                } else if (choice == 3 && seenSize > durableSize) {
                    int between = durableSize + random.nextInt(seenSize - durableSize);
                    newSize = Math.max(durableSize, between / SECTOR_BYTES * SECTOR_BYTES);
                }
            }
            keepSectors(kept);
            setDurableSize(newSize);
        }
    }

    long durableVersion() {
        return durableVersion;
    }

    private void keepSectors(BitSet sectors) {
        durableVersion++;
        for (int sector = sectors.nextSetBit(0); sector >= 0; ) {
            int end = sectors.nextClearBit(sector);
            int from = sector * SECTOR_BYTES;
            int to = end * SECTOR_BYTES;
            durable.takeSectors(seen, sector, end);
            durableRot.subMap(from, to).clear();
            durableRot.putAll(seenRot.subMap(from, to));
            sector = sectors.nextSetBit(end);
        }
    }

    /** Zeroes the bytes beyond the new end, so that they do not reappear if the file grows. */
    private void setDurableSize(int size) {
        durable.clearFrom(size);
        durableRot.tailMap(size).clear();
        durableSize = size;
    }

    byte[] contents() {
        ByteBuffer all = ByteBuffer.allocate(seenSize);
        seen.read(all, 0, seenSize);
        return all.array();
    }

    /** Changes one byte on the medium. Returns false if the byte does not exist or is not forced. */
    boolean rot(int position, int mask) {
        if (position >= Math.min(seenSize, durableSize) || unforced.get(position / SECTOR_BYTES)) {
            return false;
        }
        seenRot.putIfAbsent(position, seen.get(position));
        durableRot.putIfAbsent(position, durable.get(position));
        seen.set(position, (byte) (seen.get(position) ^ mask));
        durable.set(position, (byte) (durable.get(position) ^ mask));
        return true;
    }

    /**
     * Makes a block unreadable. It stays cached if the file is open, and partial writes then still work. Returns false
     * if the block does not exist or has unforced writes.
     */
    boolean spoil(int position) {
        int block = position / BLOCK_BYTES;
        int firstSector = block * BLOCK_BYTES / SECTOR_BYTES;
        int written = unforced.nextSetBit(firstSector);
        boolean isForced = position < Math.min(seenSize, durableSize)
                && (written < 0 || written >= firstSector + BLOCK_BYTES / SECTOR_BYTES);
        if (handles == 0) {
            cached.clear(block);
        }
        return isForced && spoilt.add(block);
    }

    /** Changes a forced byte on the medium, while the system's cache keeps the right one. */
    void rotBelowCache(int position) {
        durable.set(position, (byte) ~durable.get(position));
        lost.set(position / SECTOR_BYTES);
    }

    boolean isRotten() {
        return !seenRot.isEmpty() || !durableRot.isEmpty() || !spoilt.isEmpty();
    }

    /** Returns a separate file with the forced bytes, without rot. */
    SimulatedFile forcedCopy() {
        return forcedCopy(false);
    }

    /** Like {@link #forcedCopy()}, but can keep the rot. */
    SimulatedFile forcedCopy(boolean withRot) {
        SimulatedFile copy = new SimulatedFile(birth);
        copy.durable = durable.copy();
        if (!withRot) {
            durableRot.forEach(copy.durable::set);
        }
        copy.durableSize = durableSize;
        copy.seen = copy.durable.copy();
        copy.seenSize = durableSize;
        return copy;
    }

    /** Replaces the contents at once, both in memory and on the medium. */
    void replace(byte[] contents) {
        seen = new SparseBytes();
        seen.write(ByteBuffer.wrap(contents), 0, contents.length);
        seenSize = contents.length;
        durable = seen.copy();
        durableSize = contents.length;
        lost.clear();
        unforced.clear();
        seenRot.clear();
        durableRot.clear();
        spoilt.clear();
    }

    int allocatedBytes() {
        return seenSize;
    }
}
