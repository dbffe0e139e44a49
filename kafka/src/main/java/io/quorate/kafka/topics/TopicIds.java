/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.metadata.TopicName;
import io.quorate.node.door.Door;
import io.quorate.node.protocol.port.Protocol;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Converts between topics and their ids. An id is a hash of the cluster's name and the group id of partition 0, so a
 * topic that is created again gets another id. No rights are checked here: a refusal must not show the name for an id.
 * Event loop only.
 */
public final class TopicIds {
    private final Door door;

    /** Positive, so that no id is one of Kafka's reserved ones, or begins with a dash on a command line. */
    private final long clusterHash;

    public TopicIds(Protocol.Host host) {
        this.door = host.door();
        byte[] cluster = host.settings().clusterId().getBytes(UTF_8);
        this.clusterHash = UUID.nameUUIDFromBytes(cluster).getMostSignificantBits() >>> 1;
    }

    /** Returns the id of the topic whose partition 0 has this group id. */
    public Uuid idOf(long firstGroupId) {
        return new Uuid(clusterHash, firstGroupId);
    }

    /** Returns {@link Uuid#ZERO_UUID} if this node does not know the topic. */
    public Uuid idOf(String topic) {
        long groupId = door.topology().map(known -> known.groupIdOf(topic, 0)).orElse(0L);
        return groupId == 0 ? Uuid.ZERO_UUID : idOf(groupId);
    }

    /** Empty if this node knows no user's topic with this id. */
    public Optional<String> topicOf(Uuid id) {
        return id.getMostSignificantBits() != clusterHash
                ? Optional.empty()
                : door.topology()
                        .flatMap(known -> known.partitionOf(firstGroupIdOf(id)))
                        .filter(first -> first.partition() == 0 && !TopicName.isInternal(first.topic()))
                        .map(TopicPartition::topic);
    }

    /** Returns the group id of partition 0, which keeps a request from reaching a later topic of the same name. */
    public static long firstGroupIdOf(Uuid id) {
        return id.getLeastSignificantBits();
    }
}
