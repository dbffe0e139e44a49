/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.kafka.wire.ErrorCodes;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.metadata.TopicName;
import org.apache.kafka.common.protocol.Errors;

/** Something that has configurations in Kafka. Here those are topics, queues, nodes, and the cluster as the default of nodes. */
record ConfigResource(byte type, String name) implements Comparable<ConfigResource> {
    static final byte TOPIC = 2;
    static final byte BROKER = 4;
    static final byte GROUP = 32;

    static final Refusal OTHER_TYPE =
            Refusal.of(Reason.INVALID_ARGUMENT, "only topics, share groups and brokers have configurations in Quorate");

    /** Keeps a hash map fast if a client chooses many resources with one hash code. */
    @Override
    public int compareTo(ConfigResource other) {
        return type == other.type ? name.compareTo(other.name) : Byte.compare(type, other.type);
    }

    boolean isCluster() {
        return type == BROKER && name.isEmpty();
    }

    Errors errorOf(Refusal refusal) {
        boolean aboutSetting = refusal.reason() == Reason.NOT_ENOUGH_NODES
                || (refusal.reason() == Reason.INVALID_ARGUMENT
                        && refusal.metadata().containsKey("field"));
        if (aboutSetting) {
            return Errors.INVALID_CONFIG;
        }
        if (type == GROUP) {
            return switch (refusal.reason()) {
                case PERMISSION_DENIED -> Errors.GROUP_AUTHORIZATION_FAILED;
                case UNKNOWN_TOPIC, GROUP_CONFLICT -> Errors.INVALID_CONFIG;
                default -> ErrorCodes.ofCluster(refusal);
            };
        }
        if (refusal.reason() == Reason.UNKNOWN_TOPIC
                && TopicName.checkChangeable(name).isPresent()) {
            return Errors.INVALID_TOPIC_EXCEPTION;
        }
        return type == TOPIC ? Lookups.errorOfTopic(refusal) : ErrorCodes.ofCluster(refusal);
    }
}
