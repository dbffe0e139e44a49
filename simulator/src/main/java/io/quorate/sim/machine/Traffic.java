/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.node.replication.group.GroupName;
import io.quorate.node.seam.PeerMessage;

/**
 * The messages that a node has sent to its peers. Each has a frame of its own here; a real node bundles them.
 *
 * @param groups how often the messages name the group of a partition, which the receiver then has to look up
 */
public record Traffic(long messages, long bytes, long groups) {
    public static final Traffic NONE = new Traffic(0, 0, 0);

    static Traffic of(PeerMessage message, int bytes) {
        int groups = message instanceof PeerMessage.Status status
                ? status.leads().size() + status.sync().resigned().size()
                : message instanceof PeerMessage.ForGroup sent && sent.groupId() != GroupName.METADATA.groupId()
                        ? 1
                        : 0;
        return new Traffic(1, bytes, groups);
    }

    public Traffic plus(Traffic other) {
        return new Traffic(messages + other.messages, bytes + other.bytes, groups + other.groups);
    }

    public Traffic minus(Traffic other) {
        return new Traffic(messages - other.messages, bytes - other.bytes, groups - other.groups);
    }

    public Traffic dividedBy(long divisor) {
        return new Traffic(messages / divisor, bytes / divisor, groups / divisor);
    }

    @Override
    public String toString() {
        return messages + " messages, " + bytes + " bytes, " + groups + " groups";
    }
}
