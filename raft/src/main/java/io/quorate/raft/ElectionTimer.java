/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

/**
 * Counts down the ticks until a member that does not lead begins a campaign. Every restart draws a new random time, so
 * that members whose campaigns collided do not collide again (paper §5.2).
 *
 * <pre>
 *   drawn from                  when
 *   [T, 2T)                     normally; T is the minimum election timeout
 *   [2, 8]                      early: the group is new, so no leader can be disturbed
 *   1                           early: the leader is disconnected or suspected, and this member goes first
 *   [2, 2 × heartbeat]          early: the same, and another member goes first
 *   [1, 2 × heartbeat]          the time was up, but the driver vouches for the leader
 *   heartbeat × [1, 1 + 2n)     early campaign n is under way; at most T
 *   1                           the member is the only voter
 * </pre>
 *
 * <p>An early campaign begins when all members notice the same event at the same time. They may split the votes, or ask a
 * member that has not noticed the event yet. So each of them soon tries again, with a wider random spread each time.
 * After {@link #MAX_EARLY_CAMPAIGNS} early campaigns it waits for a normal timeout. This disturbs no leader, since every
 * campaign begins with pre-votes.
 */
final class ElectionTimer {
    private static final int FRESH_MIN_TICKS = 2;
    private static final int FRESH_SPREAD_TICKS = 7;

    /** Instead of the number of an early campaign: the campaign waits as long as a normal election timeout. */
    static final int NORMAL = 0;

    private static final int MAX_EARLY_CAMPAIGNS = 3;

    private final RaftConfig config;
    private final Prng prng;
    /** The member campaigns when this reaches 0. */
    private int remainingTicks;
    /** The part of the time that {@link #extend} has added since the last restart. */
    private int extraTicks;
    /** Whether the time was drawn from one of the short ranges. */
    private boolean early;

    ElectionTimer(RaftConfig config, Prng prng) {
        this.config = config;
        this.prng = prng;
        restart();
    }

    void restart() {
        remainingTicks = config.electionTimeoutTicks() + prng.nextInt(config.electionTimeoutTicks());
        extraTicks = 0;
        early = false;
    }

    void restartForFreshGroup() {
        remainingTicks = FRESH_MIN_TICKS + prng.nextInt(FRESH_SPREAD_TICKS);
        early = true;
    }

    void restartForOnlyVoter() {
        remainingTicks = 1;
        early = false;
    }

    /** The leader is probably gone, and this member is the first to campaign. */
    void expireNext() {
        remainingTicks = 1;
        early = true;
    }

    /** The leader is probably gone, and another member campaigns first. The time becomes short, if it is not already. */
    void expireSoon() {
        remainingTicks = Math.min(remainingTicks, 2 + prng.nextInt(2 * config.heartbeatTicks() - 1));
        early = true;
    }

    /** The time is up, but the leader is trusted. The wait is random, since all followers lose that trust together. */
    void waitForTrusted() {
        remainingTicks = 1 + prng.nextInt(2 * config.heartbeatTicks());
        early = false;
    }

    /**
     * A campaign has begun. When the time is up, it is lost.
     *
     * @param earlyCampaign 1 for the first early campaign in a row, 2 for the next, or {@link #NORMAL}
     */
    void restartForCampaign(int earlyCampaign) {
        if (earlyCampaign == NORMAL) {
            restart();
        } else {
            int heartbeat = config.heartbeatTicks();
            remainingTicks =
                    Math.min(config.electionTimeoutTicks(), heartbeat + prng.nextInt(2 * earlyCampaign * heartbeat));
            early = true;
        }
    }

    /** What {@link #restartForCampaign} is to be given for the campaign that begins when this timer expires. */
    int earlyCampaign() {
        return early ? 1 : NORMAL;
    }

    /** The same for the campaign that follows a lost one. */
    static int earlyCampaignAfter(int earlyCampaign) {
        return earlyCampaign == NORMAL || earlyCampaign == MAX_EARLY_CAMPAIGNS ? NORMAL : earlyCampaign + 1;
    }

    /**
     * Another member campaigns and has a good chance to win. An early timer starts again with a normal timeout; otherwise
     * all members that noticed the same event would split the votes. A normal timer runs on, so that a member that
     * cannot win does not hold back the others again and again.
     */
    void backOff() {
        if (early) {
            restart();
        }
    }

    /** Several ticks have passed at once. The timer expires with the next counted tick at the earliest. */
    void elapse(int ticks) {
        remainingTicks = Math.max(1, remainingTicks - ticks);
    }

    /** Waits longer for the outcome of an election, because votes take long to become durable. */
    void extend(int ticks) {
        remainingTicks += ticks;
        extraTicks += ticks;
    }

    /** The outcome is known: takes back what {@link #extend} has added. */
    void shorten() {
        remainingTicks = Math.max(1, remainingTicks - extraTicks);
        extraTicks = 0;
    }

    /** Counts one tick. True when the time is up. */
    boolean expiresOnTick() {
        remainingTicks--;
        return remainingTicks <= 0;
    }

    boolean expiresNextTick() {
        return remainingTicks <= 1;
    }
}
