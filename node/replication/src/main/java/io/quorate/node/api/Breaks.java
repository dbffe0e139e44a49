/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import java.util.List;

/**
 * Makes and recognises the breaks in a partition's history. Every step that may lose records raises the
 * generation by {@link #JUMP} or more. An election raises it by one. The offsets jump too; see {@link #offsetAfter}.
 *
 * <p>The histories that a break gives up may have had breaks of their own, of which nothing is left. So the generation of
 * a break comes from the clock. It is the seconds since 2023, plus as many {@link #STEP}s as the jump needs:
 *
 * <pre>
 *   the survivor has    the clock says    the break gets
 *                  7       130,000,000       130,000,000
 *                  7       130,000,600       130,000,600    ten minutes later, from another disk
 *        130,000,603       130,001,200       132,001,200    again ten minutes later, from the second history
 * </pre>
 *
 * <p>Two histories can share a generation only if one has more elections than there are seconds between their breaks,
 * apart from whole steps of 23 days.
 *
 * <p>Kafka's clients see a generation as 31 bits. The clock takes at most 30, however wrong it is. That leaves more than
 * 500 steps, and the clock gives one back every 23 days.
 */
public final class Breaks {
    public static final long JUMP = 1_000_000;

    /** Two jumps, so that the number of steps does not depend on the few elections since the last break. */
    private static final long STEP = 2 * JUMP;

    /** So a jump of the generation stands for a billion offsets, and a second of the clock for a thousand. */
    private static final long OFFSETS_PER_GENERATION = 1_000;

    /** The fewest offsets that the hole after a break has. */
    public static final long LEAST_HOLE = JUMP * OFFSETS_PER_GENERATION;

    private static final long CLOCK_START_SECONDS = 1_672_531_200;
    private static final long CLOCK_RANGE = 1L << 30;

    /**
     * A break in a partition's log.
     *
     * @param generation the first one after it; if the break is trimmed, the last one that was trimmed
     * @param offset the first one after it
     * @param sinceMillis no record from that offset on was appended earlier
     * @param doubtedFrom from this offset to the break, a recovery has kept records that may never have been committed
     * @param keptGeneration that of the last entry before the break; 0 if no record is doubted
     */
    public record Place(long generation, long offset, long sinceMillis, long doubtedFrom, long keptGeneration) {
        /** A break without doubted records. */
        public Place(long generation, long offset, long sinceMillis) {
            this(generation, offset, sinceMillis, offset, 0);
        }

        public Place doubting(long fromOffset, long lastGeneration) {
            return fromOffset < offset ? new Place(generation, offset, sinceMillis, fromOffset, lastGeneration) : this;
        }
    }

    /** The breaks of a partition, as its leader has found them in this generation. */
    public record Found(long groupId, long generation, List<Place> places) {}

    private Breaks() {}

    /**
     * The first generation after a break that is made now. Group ids jump by the same rule.
     *
     * @param highest the highest one that is known to have been used
     */
    public static long after(long highest, long nowMillis) {
        long clock = Math.floorMod(nowMillis / 1_000 - CLOCK_START_SECONDS, CLOCK_RANGE);
        long missing = Math.max(0, highest + JUMP - clock);
        return clock + (missing + STEP - 1) / STEP * STEP;
    }

    /**
     * The offset of the first record after a break. It lies at least a billion offsets beyond the end of the log, so that no
     * offset of a lost record is given again. It comes from the generation, so two restores of one backup get different ones.
     * Their offsets meet only if the first has taken more than 1,000 records for each second between the two.
     */
    public static long offsetAfter(long endOffset, long generation) {
        long step = STEP * OFFSETS_PER_GENERATION;
        long first = generation * OFFSETS_PER_GENERATION;
        return first + Math.ceilDiv(Math.max(0, endOffset + LEAST_HOLE - first), step) * step;
    }

    /** The generation of a break that was planned at one time, and is made at a later one. */
    public static long postponed(long generation, long plannedMillis, long nowMillis) {
        return generation + Math.max(0, nowMillis / 1_000 - plannedMillis / 1_000) % STEP;
    }

    /** Half a jump is enough, because the lost history may have had elections that the saved log does not know. */
    public static boolean lieBetween(long olderGeneration, long newerGeneration) {
        return newerGeneration - olderGeneration >= JUMP / 2;
    }

    /** The lowest generation that no break separates from this one. */
    public static long firstNotBefore(long generation) {
        return generation - JUMP / 2 + 1;
    }
}
