/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.checkpoint;

/**
 * Recognises breaks by generations. Within one log, an election adds one, and a break a million or more. But a history
 * that a break has lost may have had higher generations than the log has now.
 */
public final class Generations {
    /** Half of the least jump, as in the nodes. */
    private static final long OF_A_BREAK = 500_000;

    /** More than the elections between a checkpoint and a record that comes again. */
    private static final long OF_ELECTIONS = 1_000;

    private Generations() {}

    /** @param older 0 stands for the partition's beginning */
    public static boolean haveBreakBetween(long older, long newer) {
        return newer - older >= OF_A_BREAK;
    }

    /** Whether a break has made the lower generation, and elections do not explain the higher one. */
    public static boolean mayBeOfOtherHistories(long lower, long higher) {
        return haveBreakBetween(0, lower) && higher - lower > OF_ELECTIONS;
    }
}
