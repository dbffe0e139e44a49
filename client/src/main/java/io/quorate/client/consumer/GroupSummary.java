/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

/**
 * A consumer group in short.
 *
 * @param generation           rises with each change of the group's members or owners, and with a reset
 * @param members              the number of members
 * @param coordinatorId        the node that coordinates the group
 * @param coordinatorPartition the partition of the internal topic that stores the group
 */
public record GroupSummary(
        String name,
        Kind kind,
        State state,
        long generation,
        int members,
        int coordinatorId,
        int coordinatorPartition) {
    /** How the partitions are assigned. */
    public enum Kind {
        /** By the coordinator. */
        MANAGED,
        /** By one of the members, as in Kafka's classic protocol. */
        CLASSIC,
        /** A kind of a later release. */
        OTHER
    }

    /** Whether the partitions have their owners. */
    public enum State {
        /** The group has no members. */
        EMPTY,
        /** Some partitions are on their way to a new owner. */
        REBALANCING,
        STABLE,
        /** A state of a later release. */
        OTHER
    }
}
