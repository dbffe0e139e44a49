/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

/** The properties that hold at every step of a group, whatever has failed. Mutants name those that they break. */
public enum ProtocolProperty {
    /** Paper §5.2. */
    ONE_LEADER_PER_TERM,
    /** Every term began with a campaign. No term comes from a message alone. */
    TERMS_COME_FROM_CAMPAIGNS,
    /** This includes votes before a restart. */
    ONE_VOTE_PER_TERM,
    /** A leader was voted for by a quorum of the membership of its log's end (paper §5.2, §6). */
    ELECTED_BY_QUORUM,
    TERM_DURABLE_BEFORE_SENT,
    VOTE_DURABLE_BEFORE_SENT,
    ACCEPTED_IS_DURABLE,
    /** Entries that a member has acknowledged stay in its log as long as it is in the same term. */
    ACCEPTED_IS_KEPT,
    /** A member that has a committed entry on its disk keeps it in all terms. */
    COMMITTED_IS_KEPT,
    /** Entries that a member counts as durable are on its disk. */
    DURABLE_IS_ON_DISK,
    /** Entries up to a follower's match index are on its disk, unless it has truncated them in a newer term. */
    MATCH_IS_ON_DISK,
    /** Paper §5.3. */
    LOG_MATCHING,
    LEADER_SENDS_ITS_LOG,
    /** Paper §5.4.3. */
    LEADER_COMPLETENESS,
    COMMITTED_IS_QUORUM_DURABLE,
    /** A leader commits only entries of its own term by counting, and older ones together with them (paper §5.4.2). */
    COMMITS_OWN_TERM_BY_COUNTING,
    OFFSETS_DENSE,
    /** An entry that replaces another one never begins after the former end of the log. */
    OFFSETS_ARE_POSSIBLE,
    STATE_MACHINE_SAFETY,
    APPLIED_IS_DURABLE,
    /** A snapshot is restored only when the log after it is complete, not while a newer snapshot replaces that log. */
    RESTORES_BEFORE_ITS_LOG,
    /**
     * A leader changes the membership only after the last change and an entry of its own term are committed. Each
     * quorum of the new membership shares a voter with each quorum of the former one (thesis §4.1, paper §6).
     */
    MEMBERSHIP_CHANGES_SAFELY,
    /** Before a joint membership, a majority of its new voters has written the latest earlier step of the leadership. */
    NEW_VOTERS_HAVE_CAUGHT_UP,
    /** The membership in force is the last one in the log, or that of the snapshot before it (thesis §4.1). */
    MEMBERSHIP_IS_THE_LOGS,
    ONE_OUTCOME_PER_READ,
    /** A read index covers everything that was committed before the request (thesis §6.4). */
    READS_SEE_COMMITTED,
    READS_ARE_COMMITTED,
    /**
     * A leader grants a read only if a quorum has confirmed it after the request, or within a lease before (thesis
     * §6.4).
     */
    READS_ARE_CONFIRMED,
    /** {@code hasOutputs} is true exactly if there are outputs, and draining returns all of them. */
    OUTPUTS_ARE_ANNOUNCED,
    /** No member throws an {@link InvariantViolation}. */
    SELF_CHECKS_HOLD,
    /** No message makes a member throw an exception. */
    THROWS_NOTHING,
    /** A healed group agrees and makes progress. */
    CONVERGENCE
}
