/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.service;

import io.quorate.internal.v1.ChangeLinksCommand;
import io.quorate.internal.v1.ChangeLinksCommand.Damaged;
import io.quorate.node.cluster.ask.ProtobufKind;
import io.quorate.node.cluster.link.LinkChange;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.group.GroupName;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells the registry of the topics in which an operator gives up records at this node. A standby may still have those records, so a
 * reversal must not take the topic for equal. The loss does not wait for that, because the registry may be down too. Event loop only.
 */
final class AcceptedLosses {
    private static final ProtobufKind<Damaged, Damaged> KIND =
            new ProtobufKind<>(63, Damaged.parser(), Damaged.parser());

    private final NodeContext node;

    /** The group ids of the partitions whose topics the registry does not list yet. */
    private final Set<Long> untold = new LinkedHashSet<>();

    AcceptedLosses(NodeContext node) {
        this.node = node;
        node.factory().beforeEachLoss(partition -> {
            untold.add(partition.groupId());
            tell();
        });
        KIND.register(node.questions(), (damaged, answer) -> {
            LinkChange change = new LinkChange(
                    ChangeLinksCommand.newBuilder().setDamaged(damaged).build());
            node.metadata()
                    .changeLinks(change, result -> answer.accept(result.map(any -> Damaged.getDefaultInstance())));
        });
    }

    /** Call it at intervals. It asks until the registry here lists the topics. */
    void tell() {
        if (untold.isEmpty()) {
            return;
        }
        List<String> topics = node.registry().damagedTopics(partition -> untold.contains(partition.groupId())).stream()
                .filter(topic -> !node.registry().links().isDamaged(topic))
                .toList();
        if (topics.isEmpty()) {
            untold.clear();
        } else {
            node.questions()
                    .askLeader(
                            GroupName.METADATA,
                            KIND.question(
                                    Damaged.newBuilder().addAllTopics(topics).build()),
                            any -> {});
        }
    }
}
