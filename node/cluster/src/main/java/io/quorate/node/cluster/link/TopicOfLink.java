/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.link;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.api.Refusal;
import java.util.List;
import java.util.Optional;

/** A link's part in the creation or alteration of a topic. Only this package and the codec read the message. */
public record TopicOfLink(StoredLinkedTopic stored) {
    public Optional<Refusal> whyNotAttached(LinkTable links) {
        return links.whyNotAttached(stored);
    }

    public Optional<Refusal> whyNotAltered(LinkTable links) {
        return links.whyNotAltered(stored);
    }

    /** The group ids that the source tells of a partition. */
    public List<Long> partnersOf(int partition) {
        return partition < stored.getPartnersCount()
                ? stored.getPartners(partition).getGroupIdsList()
                : List.of();
    }

    public void notePartners(LinkTable links) {
        links.topic(stored.getTopic())
                .ifPresent(known -> links.attach(known.toBuilder()
                        .clearPartners()
                        .addAllPartners(stored.getPartnersList())
                        .build()));
    }

    /** @param groupId that of the new topic's first partition */
    public void attach(LinkTable links, long groupId) {
        links.attach(stored.toBuilder().setGroupId(groupId).build());
    }
}
