/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

/**
 * Recognises a break in a partition's history by its generations. A recovery or a restore from a backup may give offsets
 * a second time, and raises the generation by {@link #JUMP}. An election raises it by one.
 */
public final class Breaks {
    public static final long JUMP = 1_000_000;

    private Breaks() {}

    /** Half a jump is enough, because the lost history may have had elections that the saved log does not know. */
    public static boolean lieBetween(long olderGeneration, long newerGeneration) {
        return newerGeneration - olderGeneration >= JUMP / 2;
    }
}
