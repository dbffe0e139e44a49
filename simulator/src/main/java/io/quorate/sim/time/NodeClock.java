/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.time;

import io.quorate.node.seam.Clock;

/**
 * The clocks of one node. The monotonic clock has a random origin and may run fast or slow. The wall clock has an
 * error, and may jump.
 */
public final class NodeClock implements Clock {
    /** The true time at the start of a run, in ms since 1970. */
    public static final long START_MILLIS = 1_800_000_000_000L;

    private static final int RIGHT_WITHIN_MILLIS = 1_000;

    private static final int FAR_OFF_MILLIS = 3_600_000;

    /** Longer than any run, and short enough not to overflow at any rate. */
    private static final long NEVER_NANOS = Long.MAX_VALUE / 2_000;

    private final VirtualTime time;
    private long originNanos;
    private long wallClockErrorMillis;
    private int ratePermille;
    private int slowestPermille;
    private int fastestPermille;
    private boolean wasWrong;

    /** @param ratePermille 1000: as fast as true time; 900: it loses 100 ms per second */
    public NodeClock(VirtualTime time, long originNanos, long wallClockErrorMillis, int ratePermille) {
        this.time = time;
        this.originNanos = originNanos;
        this.wallClockErrorMillis = wallClockErrorMillis;
        this.ratePermille = ratePermille;
        this.slowestPermille = ratePermille;
        this.fastestPermille = ratePermille;
        this.wasWrong = isWrong();
    }

    private boolean isWrong() {
        return Math.abs(wallClockErrorMillis) > RIGHT_WITHIN_MILLIS;
    }

    /** Whether the wall clock has told the right time from the beginning on. */
    public boolean isRight() {
        return !wasWrong;
    }

    @Override
    public long nanoTime() {
        return originNanos + time.nowNanos() / 1000 * ratePermille;
    }

    @Override
    public long currentTimeMillis() {
        return START_MILLIS + wallClockErrorMillis + time.nowMillis();
    }

    /** Whether the wall clock is now wrong by an hour or more. */
    public boolean isFarOff() {
        return Math.abs(wallClockErrorMillis) >= FAR_OFF_MILLIS;
    }

    /** Makes the wall clock jump. */
    public void set(long byMillis) {
        wallClockErrorMillis += byMillis;
        wasWrong |= isWrong();
    }

    /** Changes the rate of the monotonic clock without a jump. */
    public void setRate(int permille) {
        long now = nanoTime();
        ratePermille = permille;
        slowestPermille = Math.min(slowestPermille, permille);
        fastestPermille = Math.max(fastestPermille, permille);
        originNanos += now - nanoTime();
    }

    /** The length of a true period by the monotonic clock, at its present rate. */
    public long measured(long trueMillis) {
        return trueMillis * ratePermille / 1000;
    }

    /** The most that the monotonic clock may have gained while it measured this many ms. */
    public long largestGainMillis(long measuredMillis) {
        return measuredMillis - measuredMillis * 1000 / Math.max(1000, fastestPermille);
    }

    /** The longest true period that the monotonic clock may have measured as this many ms. */
    public long longestTrueNanos(long measuredMillis) {
        return measuredMillis * 1_000_000_000L / slowestPermille;
    }

    /** Converts a delay on this clock to true time. Rounds up, so that a timer never fires early by this clock. */
    long toTrueNanos(long delayNanos) {
        return (Math.min(delayNanos, NEVER_NANOS) + ratePermille - 1) / ratePermille * 1000 + 1000;
    }
}
