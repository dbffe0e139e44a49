/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

/** An entry in a partition's log that changes its state, and takes no offset. */
sealed interface PartitionCommand permits Trim, Doubt, MarkerCommand, QueueCommands, LinkCommand, HoleCommand {
    /** One for each record. A switch expression over it without a default does not compile while it lacks a kind. */
    enum Kind {
        TRIM,
        DOUBT,
        MARKER,
        QUEUE,
        LINK,
        HOLE
    }

    Kind kind();
}
