/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.util.Optional;

/** The state of the nodes' disks if the power failed now and only forced bytes survived. */
public interface DurableImages {
    /** The durable state of one member. */
    public interface Image {
        HardState hardState();

        /** The index of the first entry that is not trimmed. */
        default long firstIndex() {
            return 1;
        }

        /** The index of the last entry; 0 if the log is empty. */
        long lastIndex();

        Optional<LogEntry> entry(long index);
    }

    /** Empty if the member's node has never made the group durable. */
    Optional<Image> of(NodeId member, long groupId);
}
