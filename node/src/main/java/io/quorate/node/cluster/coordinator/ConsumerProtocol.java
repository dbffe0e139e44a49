/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.cluster.metadata.TopicName;
import io.quorate.raft.log.Payload;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Reads the start of the metadata and the assignments of Kafka's consumers, which is the same in all versions:
 *
 * <pre>
 *   metadata    version (2 bytes), count (4), { length (2), topic }
 *   assignment  version (2 bytes), count (4), { length (2), topic, count (4), { partition (4) } }
 * </pre>
 *
 * <p>Members may send any bytes to each other. So a malformed value is no error, and is read up to its first flaw.
 */
public final class ConsumerProtocol {
    private ConsumerProtocol() {}

    /** Leaves out the names that no topic can have. */
    public static void forEachTopic(Payload metadata, Consumer<String> visitor) {
        forEachEntry(metadata, in -> {
            String topic = text(in);
            if (TopicName.check(topic).isEmpty()) {
                visitor.accept(topic);
            }
        });
    }

    static void forEachPartition(Payload assignment, ObjIntConsumer<String> visitor) {
        forEachEntry(assignment, in -> {
            String topic = text(in);
            for (int left = in.getInt(); left > 0; left--) {
                visitor.accept(topic, in.getInt());
            }
        });
    }

    private static void forEachEntry(Payload value, Consumer<ByteBuffer> entry) {
        if (value.size() < Short.BYTES + Integer.BYTES) {
            return;
        }
        ByteBuffer in = value.asReadOnlyBuffer();
        in.getShort();
        try {
            for (int left = in.getInt(); left > 0; left--) {
                entry.accept(in);
            }
        } catch (BufferUnderflowException cutOff) {
            // The visitor has seen all that can be read.
        }
    }

    private static String text(ByteBuffer in) {
        int length = in.getShort();
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
