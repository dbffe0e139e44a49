/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

/**
 * Limits and timeouts of one group. The driver decides how long a tick is.
 *
 * @param electionTimeoutTicks  a follower campaigns after at least this much silence of its leader. The actual time is
 *                              drawn from [this, 2 × this), anew each time
 * @param heartbeatTicks        ticks between a leader's heartbeats; well below {@code electionTimeoutTicks}
 * @param maxAppendBytes        soft limit of one append, in {@code LogEntry.sizeBytes()}; it has at least one entry
 * @param maxInflightBytes      most bytes in flight to one follower, not acknowledged yet
 * @param maxInflightAppends    most appends in flight to one follower, not acknowledged yet
 * @param maxUncommittedBytes   most bytes of uncommitted entries in a leader's log; more are refused as Overloaded
 * @param tailBytes             most bytes of durable and applied entries in memory, for followers and readers. A leader
 *                              keeps up to twice as much while a follower still needs the oldest of them
 * @param leaseTicks            0: a leader asks a majority before each read, and safety depends on no clock. Otherwise
 *                              a leader answers reads without asking for this many ticks after it has sent a round of
 *                              heartbeats that a majority has answered; members that heard it vote for no other one for
 *                              {@code electionTimeoutTicks}. At most {@code electionTimeoutTicks - 2}, and the same on
 *                              all members. This is safe only while two conditions hold. The ticks of no two members
 *                              differ in length by more than a factor of
 *                              {@code (electionTimeoutTicks - 1) / leaseTicks}. And every driver that has not delivered
 *                              all ticks that are due, above all after its process was stopped, calls
 *                              {@link RaftCore#timeLost} before it asks for a read index
 * @param quiesceAfterTicks     a group that has been idle for this long quiesces: no member counts ticks or sends
 *                              anything until something wakes it. 0: never. The driver must then report silent peers,
 *                              see {@link RaftCore#silent}
 * @param crowdLimit            a driver with more groups than this is {@linkplain RaftCore#setCrowded crowded}. It lets
 *                              at most this many of them begin a campaign in one tick
 */
public record RaftConfig(
        int electionTimeoutTicks,
        int heartbeatTicks,
        int maxAppendBytes,
        int maxInflightBytes,
        int maxInflightAppends,
        int maxUncommittedBytes,
        int tailBytes,
        int leaseTicks,
        int quiesceAfterTicks,
        int crowdLimit) {
    private static final int USUAL_CROWD_LIMIT = 64;
    private static final int TRUSTED_TIMEOUTS = 10;

    public RaftConfig {
        if (heartbeatTicks < 1 || electionTimeoutTicks < 2 * heartbeatTicks) {
            throw new IllegalArgumentException("election timeout of " + electionTimeoutTicks
                    + " ticks must be at least twice the heartbeat interval of " + heartbeatTicks);
        }
        if (maxAppendBytes < 1
                || maxInflightBytes < 1
                || maxInflightAppends < 1
                || maxUncommittedBytes < 1
                || crowdLimit < 1
                || tailBytes < 0
                || quiesceAfterTicks < 0) {
            throw new IllegalArgumentException("limits must be positive");
        }
        if (leaseTicks < 0 || leaseTicks > Math.max(0, electionTimeoutTicks - 2)) {
            throw new IllegalArgumentException(
                    "a lease of " + leaseTicks + " ticks must be 0, or leave a margin of 2 to the"
                            + " election timeout of " + electionTimeoutTicks);
        }
    }

    /** With the usual crowd limit. */
    public RaftConfig(
            int electionTimeoutTicks,
            int heartbeatTicks,
            int maxAppendBytes,
            int maxInflightBytes,
            int maxInflightAppends,
            int maxUncommittedBytes,
            int tailBytes,
            int leaseTicks,
            int quiesceAfterTicks) {
        this(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                leaseTicks,
                quiesceAfterTicks,
                USUAL_CROWD_LIMIT);
    }

    /** Groups never quiesce. */
    public RaftConfig(
            int electionTimeoutTicks,
            int heartbeatTicks,
            int maxAppendBytes,
            int maxInflightBytes,
            int maxInflightAppends,
            int maxUncommittedBytes,
            int tailBytes,
            int leaseTicks) {
        this(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                leaseTicks,
                0);
    }

    /** Without leases; groups never quiesce. */
    public RaftConfig(
            int electionTimeoutTicks,
            int heartbeatTicks,
            int maxAppendBytes,
            int maxInflightBytes,
            int maxInflightAppends,
            int maxUncommittedBytes,
            int tailBytes) {
        this(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                0);
    }

    /** A copy whose idle groups quiesce after this many ticks; 0: never. */
    public RaftConfig quiescingAfter(int ticks) {
        return new RaftConfig(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                leaseTicks,
                ticks,
                crowdLimit);
    }

    /** A copy with leases of this many ticks; 0: none. */
    public RaftConfig withLeases(int ticks) {
        return new RaftConfig(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                ticks,
                quiesceAfterTicks,
                crowdLimit);
    }

    /** A copy with another crowd limit. */
    public RaftConfig crowdedAbove(int groups) {
        return new RaftConfig(
                electionTimeoutTicks,
                heartbeatTicks,
                maxAppendBytes,
                maxInflightBytes,
                maxInflightAppends,
                maxUncommittedBytes,
                tailBytes,
                leaseTicks,
                quiesceAfterTicks,
                groups);
    }

    /** Whether a heartbeat and a tick may each come one heartbeat interval late without harm. Leases need exact time. */
    public boolean hasTimeToSpare() {
        return !usesLeases() && 4 * heartbeatTicks <= electionTimeoutTicks;
    }

    /** For how long a {@linkplain RaftCore#trust trusted} peer may be silent in one group. */
    public int trustedTicks() {
        return TRUSTED_TIMEOUTS * electionTimeoutTicks;
    }

    boolean usesLeases() {
        return leaseTicks > 0;
    }
}
