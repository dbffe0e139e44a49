/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides when a leader may stop its idle group: its followers first, then itself.
 *
 * <pre>
 *   BUSY --idle for quiesceAfterTicks--> ASKING --all followers have quiesced--> the leader quiesces too
 *     ^                                    |
 *     +----- anything happens, or a follower wakes
 * </pre>
 *
 * <p>While it asks, the leader works as always; only its heartbeats carry the request. It can abandon the attempt at
 * any time: its next heartbeat or append wakes the followers that had already agreed.
 *
 * <p>Safety does not depend on who has quiesced, since votes, entries and commit rules stay the same:
 * <ul>
 *   <li>A follower that counts time while the others are quiescent asks for pre-votes when its time is up, and so wakes
 *       them.
 *   <li>A follower that is quiescent although its leader is gone is woken by its driver.
 * </ul>
 *
 * <p>Belongs to one leadership.
 */
final class QuiescenceTracker {
    private static final long NONE = 0;

    /** From {@link RaftConfig#quiesceAfterTicks}; 0: never. */
    private final int afterTicks;
    /** The followers that have quiesced in answer to the present attempt. */
    private final List<NodeId> quiescent = new ArrayList<>(0);
    /** Ticks in a row in which the group was idle; at most {@link #afterTicks}. */
    private int idleTicks;
    /** First heartbeat round of the present attempt, or {@link #NONE}. Answers to earlier rounds do not count. */
    private long askingSince = NONE;

    /** @param afterTicks 0: never */
    QuiescenceTracker(int afterTicks) {
        this.afterTicks = afterTicks;
    }

    void onTick(boolean idle) {
        if (idle) {
            idleTicks = Math.min(idleTicks + 1, afterTicks);
        } else {
            reset();
        }
    }

    /** Ends the wait early if the group has been idle for this long. */
    void shortenWaitTo(int ticks) {
        if (idleTicks >= ticks) {
            idleTicks = afterTicks;
        }
    }

    /** The group is not idle: counts from the beginning. */
    void reset() {
        idleTicks = 0;
        stopAsking();
    }

    private void stopAsking() {
        if (askingSince != NONE) {
            askingSince = NONE;
            quiescent.clear();
        }
    }

    /** Whether the group has been idle for long enough. */
    boolean shouldQuiesce() {
        return afterTicks > 0 && idleTicks >= afterTicks;
    }

    /** @param asks whether the heartbeats of this round ask to quiesce */
    void roundLeaves(long round, boolean asks) {
        if (!asks) {
            stopAsking();
        } else if (askingSince == NONE) {
            askingSince = round;
        }
    }

    void answered(NodeId follower, long round, boolean hasQuiesced) {
        if (!hasQuiesced) {
            quiescent.remove(follower);
        } else if (askingSince != NONE && round >= askingSince && !quiescent.contains(follower)) {
            quiescent.add(follower);
        }
    }

    boolean haveQuiesced(List<NodeId> followers) {
        return shouldQuiesce() && quiescent.containsAll(followers);
    }
}
