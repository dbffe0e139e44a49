/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.raft.log.Payload;
import java.util.Optional;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * The tagged field with which a link asks a Quorate for what Kafka's protocol hides. Kafka ignores a tag that it does not know
 * (KIP-482), and gives its usual answer.
 *
 * <pre>
 *   request           its field                    the answer
 *   DescribeConfigs   empty                        a topic also has the settings that Kafka lacks, and its group ids
 *   ListGroups        empty                        the names of the whole cluster's groups, and an empty field
 *   DescribeCluster   the digest of the last copy  users and rules in the field; an empty one with an error
 * </pre>
 */
public final class LinkTag {
    /** The client id of a link's connections. */
    public static final String CLIENT_ID = "quorate-link";

    /** Kafka counts its own tags from 0. */
    private static final int TAG = 0x5152;

    private LinkTag() {}

    public static Optional<Payload> in(Message message) {
        return message.unknownTaggedFields().stream()
                .filter(field -> field.tag() == TAG)
                .findFirst()
                .map(field -> Payload.wrap(field.data()));
    }

    /** Adds the field, and returns the message. */
    public static <M extends Message> M on(M message, Payload value) {
        message.unknownTaggedFields().add(new RawTaggedField(TAG, value.toByteArray()));
        return message;
    }
}
