/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.inspection;

import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.PartitionSummary;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The names that one caller may see. Event loop only. */
public interface Visibility {
    /** Whether it may describe the cluster. Only then does it see events and the nodes' texts, which name any topic. */
    boolean cluster();

    /** Returns those of the topics that it may describe. */
    List<String> topics(List<String> all);

    /** Returns those of the consumer groups that it may describe. */
    List<String> groups(List<String> all);

    /** Whether it may describe this transactional id. */
    boolean transaction(String name);

    /** Leaves out the name of a transaction that it may not describe. */
    default void hideIn(PartitionSummary.Builder partition) {
        if (partition.hasOldestTransaction()
                && !transaction(partition.getOldestTransaction().getTransactionalId())) {
            partition.getOldestTransactionBuilder().clearTransactionalId();
        }
    }

    /** Leaves out the topics of a consumer group that it may not describe, a text that may name them, and such transactions. */
    default DescribeGroupResponse of(DescribeGroupResponse whole) {
        DescribeGroupResponse group = withoutHiddenTransactions(whole);
        Set<String> all = new TreeSet<>();
        group.getPartitionsList().forEach(partition -> all.add(partition.getTopic()));
        group.getMembersList().forEach(member -> all.addAll(member.getTopicsList()));
        Set<String> seen = new TreeSet<>(topics(List.copyOf(all)));
        if (seen.equals(all)) {
            return group;
        }
        DescribeGroupResponse.Builder part = group.toBuilder().clearPartitions().clearMembers();
        group.getPartitionsList().stream()
                .filter(at -> seen.contains(at.getTopic()))
                .forEach(part::addPartitions);
        group.getMembersList()
                .forEach(member -> part.addMembers(member.toBuilder()
                        .clearTopics()
                        .addAllTopics(member.getTopicsList().stream()
                                .filter(seen::contains)
                                .toList())));
        if (!group.getTrouble().isEmpty()) {
            part.setTrouble("the group has trouble; a user who may describe all its topics sees which");
        }
        return part.build();
    }

    private DescribeGroupResponse withoutHiddenTransactions(DescribeGroupResponse group) {
        DescribeGroupResponse.Builder plain = group.toBuilder();
        for (int at = 0; at < group.getPartitionsCount(); at++) {
            GroupPartition partition = group.getPartitions(at);
            if (partition.hasPendingTransactionalId() && !transaction(partition.getPendingTransactionalId())) {
                plain.setPartitions(at, partition.toBuilder().clearPendingTransactionalId());
            }
        }
        return plain.build();
    }
}
