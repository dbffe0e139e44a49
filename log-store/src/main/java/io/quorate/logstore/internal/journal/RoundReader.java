/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.Finding;
import io.quorate.logstore.LostStateException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads the rounds of a file's newest lap, and tells a torn round from rot.
 *
 * <p>One missing sector in a column of a stripe is computed from the others. If more are missing, the round is TORN if
 * a power failure explains it: no later round was begun, and a missing sector still has its old bytes. Otherwise the
 * round may have been acknowledged, and the journal is LOST. Not thread-safe.
 */
final class RoundReader {
    private static final int SMALLEST_ROUND_BLOCKS = Sectors.blocks(0);
    private static final int MAX_FINDINGS = 100;

    private final Path path;
    private final BlockWindow window;
    private final TreeMap<Integer, Finding> findingsByBlock = new TreeMap<>();

    /** The last round of which any sector has reached the disk. */
    private Sectors.Tag newest = Sectors.Tag.UNUSED;

    /** The first block of the round that is read next. */
    private int roundBlock;

    /** Reads the whole file once, to find its newest round. */
    RoundReader(Path path, BlockWindow window) throws IOException {
        this.path = path;
        this.window = window;
        for (int block = 0; block < window.fileBlocks(); block++) {
            window.load(block, 1);
            for (int sector = 0; sector < Sectors.PER_BLOCK; sector++) {
                Sectors.Tag tag = window.tag(block, sector);
                if (tag != null && tag.isAfter(newest)) {
                    newest = tag;
                }
            }
        }
    }

    Path path() {
        return path;
    }

    Sectors.Tag newest() {
        return newest;
    }

    /** The position of the round that is read next. */
    long position() {
        return Sectors.positionOf(roundBlock);
    }

    List<Finding> findings() {
        return List.copyOf(findingsByBlock.values());
    }

    /** Throws the error of an unreadable block, if there is one. */
    void checkReadable() throws IOException {
        window.checkReadable(0, window.fileBlocks());
    }

    /** Refuses a file that has lost its end. */
    void checkHas(long blocks) {
        if (window.fileBlocks() < blocks) {
            throw new LostStateException(
                    path,
                    Sectors.positionOf(window.fileBlocks()),
                    "the journal file has " + window.fileBlocks() + " blocks, but it had " + blocks);
        }
    }

    /**
     * Returns the content of the next round; empty at the end of the journal.
     *
     * @throws LostStateException if a round is damaged beyond repair
     * @throws IOException if that is due to an unreadable block, which a later attempt may be able to read
     */
    Optional<ByteBuffer> next() throws IOException {
        if (newest.lap() == 0 || roundBlock + SMALLEST_ROUND_BLOCKS > window.fileBlocks()) {
            return Optional.empty();
        }
        int contentBytes = contentBytes();
        checkHas((long) roundBlock + Sectors.blocks(contentBytes));
        ByteBuffer content = ByteBuffer.allocate(Sectors.contentBlocks(contentBytes) * Sectors.BLOCK_CONTENT_BYTES);
        int end = roundBlock + Sectors.blocks(contentBytes);
        for (int stripe = roundBlock; stripe < end; stripe += Sectors.STRIPE_BLOCKS + 1) {
            if (!readStripe(stripe, Math.min(Sectors.STRIPE_BLOCKS + 1, end - stripe), content)) {
                return Optional.empty();
            }
        }
        roundBlock = end;
        return Optional.of(content.slice(0, contentBytes));
    }

    /** Goes on to the first later round of which a sector is intact. Returns false if there is none. */
    boolean skip() throws IOException {
        for (int block = roundBlock + 1; block < window.fileBlocks(); block++) {
            window.load(block, 1);
            for (int sector = 0; sector < Sectors.PER_BLOCK; sector++) {
                Sectors.Tag tag = window.tag(block, sector);
                if (tag != null && tag.lap() == newest.lap() && tag.firstBlock() > roundBlock) {
                    roundBlock = tag.firstBlock();
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the file still has the size that its newest round has noted. */
    boolean isComplete() {
        return window.fileBlocks() >= newest.fileBlocks();
    }

    /** The size of the next round; 0 if its first blocks do not tell, so that they fail as the smallest round. */
    private int contentBytes() throws IOException {
        window.load(roundBlock, SMALLEST_ROUND_BLOCKS);
        for (int block = roundBlock; block < roundBlock + SMALLEST_ROUND_BLOCKS; block++) {
            for (int sector = 0; sector < Sectors.PER_BLOCK; sector++) {
                Sectors.Tag tag = window.tag(block, sector);
                if (tag != null && isOfRound(tag)) {
                    return Math.max(0, tag.contentBytes());
                }
            }
        }
        return 0;
    }

    private boolean isOfRound(Sectors.Tag tag) {
        return tag.lap() == newest.lap() && tag.firstBlock() == roundBlock;
    }

    /** Adds the content of a stripe. Returns false if the round is torn, or was never written. */
    private boolean readStripe(int first, int blocks, ByteBuffer content) throws IOException {
        window.load(first, blocks);
        boolean isWhole = true;
        boolean isTorn = false;
        for (int sector = 0; sector < Sectors.PER_BLOCK; sector++) {
            int missing = 0;
            int missingBlock = 0;
            boolean mayBeUnwritten = false;
            for (int block = first; block < first + blocks; block++) {
                Sectors.Tag tag = window.tag(block, sector);
                if (tag == null || !isOfRound(tag)) {
                    missing++;
                    missingBlock = block;
                    mayBeUnwritten |= tag != null && newest.firstBlock() <= roundBlock;
                }
            }
            if (missing == 1) {
                restore(first, blocks, missingBlock, sector);
                if (!mayBeUnwritten) {
                    note(
                            Finding.Severity.DAMAGE,
                            missingBlock,
                            "MENDED: a damaged block; the next start computes it from the parity");
                }
            }
            isWhole &= missing <= 1;
            isTorn |= missing > 1 && mayBeUnwritten;
        }
        if (isWhole) {
            copy(first, blocks - 1, content);
        } else if (!isTorn) {
            window.checkReadable(first, blocks);
            throw new LostStateException(
                    path,
                    Sectors.positionOf(first),
                    "several blocks from position " + Sectors.positionOf(first)
                            + " on are damaged; they may have held votes and entries");
        } else if (newest.firstBlock() == roundBlock) {
            note(Finding.Severity.NOTE, roundBlock, "TORN: an unfinished round; the journal ends before it");
        }
        return isWhole;
    }

    private void restore(int first, int blocks, int missingBlock, int sector) {
        ByteBuffer restored = window.content(missingBlock, sector);
        for (int at = 0; at < Sectors.CONTENT_BYTES; at += Long.BYTES) {
            long sum = 0;
            for (int block = first; block < first + blocks; block++) {
                sum ^= block == missingBlock ? 0 : window.content(block, sector).getLong(at);
            }
            restored.putLong(at, sum);
        }
    }

    private void copy(int first, int blocks, ByteBuffer content) {
        for (int block = first; block < first + blocks; block++) {
            for (int sector = 0; sector < Sectors.PER_BLOCK; sector++) {
                content.put(window.content(block, sector));
            }
        }
    }

    private void note(Finding.Severity severity, int block, String what) {
        if (findingsByBlock.size() < MAX_FINDINGS) {
            findingsByBlock.putIfAbsent(block, new Finding(severity, path, Sectors.positionOf(block), 0, what));
        }
    }
}
