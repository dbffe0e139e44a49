/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.Restores;
import io.quorate.node.cluster.metadata.TopicState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Translates between the names of partitions and their group ids, by this node's registry. Event loop only. */
public final class TopicCatalog {
    /** A cluster has fewer topics than fit into this many bits. */
    private static final int RESTORE_BITS = 20;

    private final Supplier<MetadataStateMachine> registry;
    private final Map<Long, TopicPartition> byId = new LinkedHashMap<>();
    private final Map<String, List<TopicPartition>> byTopic = new LinkedHashMap<>();
    private long indexedVersion = -1;

    public TopicCatalog(Supplier<MetadataStateMachine> registry) {
        this.registry = registry;
    }

    /** Rises whenever a partition is created or deleted, or a restored topic has got its offsets. */
    public long version() {
        MetadataStateMachine present = registry.get();
        return (present.partitionChanges() << RESTORE_BITS) - present.restores().awaitingOffsets();
    }

    /** Refuses while a restore still brings the offsets of one of these topics. A consumer would start at the wrong place. */
    public Optional<Refusal> whyNoOffsetsYet(Collection<String> topics) {
        Restores restores = registry.get().restores();
        return topics.stream().filter(restores::awaitsOffsets).findFirst().flatMap(restores::whyNotServed);
    }

    /** Whether the registry here has reached the creation of this partition. It may have been deleted since. */
    public boolean hasHeardOf(long partition) {
        return registry.get().hasGiven(partition);
    }

    public boolean isDeleted(long partition) {
        return hasHeardOf(partition) && name(partition).isEmpty();
    }

    public Optional<TopicPartition> name(long partition) {
        index();
        return Optional.ofNullable(byId.get(partition));
    }

    /** Returns the partitions with their group ids; none if the topic is unknown, or {@linkplain #whyNoOffsetsYet awaits its offsets}. */
    public List<TopicPartition> partitionsOf(String topic) {
        index();
        return byTopic.getOrDefault(topic, List.of());
    }

    public Set<String> topics() {
        index();
        return byTopic.keySet();
    }

    /** Adds the group id to a partition. If the client has named one, the partition must have it. */
    public Result<TopicPartition> resolve(TopicPartition asked) {
        return registry.get()
                .findPartition(asked)
                .map(found -> new TopicPartition(asked.topic(), asked.partition(), found.groupId()));
    }

    private void index() {
        if (indexedVersion == version()) {
            return;
        }
        indexedVersion = version();
        byId.clear();
        byTopic.clear();
        for (TopicState topic : registry.get().topics().values()) {
            List<TopicPartition> partitions = new ArrayList<>();
            topic.partitions()
                    .forEach(state ->
                            partitions.add(new TopicPartition(topic.name(), partitions.size(), state.groupId())));
            partitions.forEach(partition -> byId.put(partition.groupId(), partition));
            if (!registry.get().restores().awaitsOffsets(topic.name())) {
                byTopic.put(topic.name(), List.copyOf(partitions));
            }
        }
    }
}
