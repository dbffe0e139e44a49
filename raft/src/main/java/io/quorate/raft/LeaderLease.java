/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import java.util.ArrayDeque;

/**
 * The time for which a leader may answer reads without asking its followers (thesis §6.4.1). Once a majority has
 * answered a round of heartbeats, no member of that majority votes for another leader until the lease has ended.
 *
 * <pre>
 *   leader     round leaves ------- leaseTicks ------->|           reads are answered at once
 *   follower          hears it ----- electionTimeoutTicks ----->|  neither votes nor campaigns
 * </pre>
 *
 * <p>This is safe only while the clocks of the members run as {@link RaftConfig#leaseTicks} demands. Belongs to one
 * leadership.
 */
final class LeaderLease {
    /** 0: no leases. */
    private final int leaseTicks;
    /** Rounds of heartbeats that a majority has not answered yet, oldest first. */
    private final ArrayDeque<Round> unconfirmed = new ArrayDeque<>(0);
    /** Ticks since this leadership began. */
    private long now;
    /** The lease is held before this tick. */
    private long heldUntil;
    /** See {@link #giveUp}. */
    private boolean givenUp;

    /** A round of heartbeats, and the tick at which it was sent. */
    private record Round(long round, long leftAt) {}

    LeaderLease(int leaseTicks) {
        this.leaseTicks = leaseTicks;
    }

    void onTick() {
        now++;
        while (!unconfirmed.isEmpty() && unconfirmed.peekFirst().leftAt() + leaseTicks <= now) {
            unconfirmed.removeFirst();
        }
    }

    void roundLeaves(long round) {
        if (leaseTicks > 0) {
            unconfirmed.addLast(new Round(round, now));
        }
    }

    /** A majority has answered this round. */
    void confirmed(long round) {
        while (!unconfirmed.isEmpty() && unconfirmed.peekFirst().round() <= round) {
            heldUntil = unconfirmed.removeFirst().leftAt() + leaseTicks;
        }
    }

    boolean isHeld() {
        return !givenUp && now < heldUntil;
    }

    /** Ends the lease until a round is confirmed that is sent after this, because ticks are or were not counted. */
    void lapse() {
        unconfirmed.clear();
        heldUntil = now;
    }

    /** Ends leases for the rest of this leadership, because a follower is asked to campaign in spite of them. */
    void giveUp() {
        givenUp = true;
    }
}
