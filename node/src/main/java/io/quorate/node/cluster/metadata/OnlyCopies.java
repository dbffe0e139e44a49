/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.cluster.metadata.TopicState.PartitionState;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Finds the partitions whose records only one node has. */
final class OnlyCopies {
    private OnlyCopies() {}

    /** Returns their names, such as {@code orders/3}. A replica that is still being copied does not count. */
    static List<String> on(NodeId node, Collection<TopicState> topics) {
        List<String> names = new ArrayList<>();
        for (TopicState topic : topics) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                if (isOnlyOn(node, topic.partitions().get(number))) {
                    names.add(topic.name() + "/" + number);
                }
            }
        }
        return List.copyOf(names);
    }

    private static boolean isOnlyOn(NodeId node, PartitionState partition) {
        return partition.memberOn(node).isPresent()
                && partition.holders().stream()
                        .map(MemberId::node)
                        .allMatch(holder ->
                                holder.equals(node) || partition.joining().contains(holder));
    }
}
