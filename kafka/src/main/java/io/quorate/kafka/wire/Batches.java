/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * The record batches of a response. They go from their own arrays to the socket's buffer, in one copy.
 *
 * @param parts the bytes in order; they must not change until the response is written
 */
public record Batches(List<ByteBuffer> parts) implements BaseRecords {
    @Override
    public int sizeInBytes() {
        int bytes = 0;
        for (ByteBuffer part : parts) {
            bytes += part.remaining();
        }
        return bytes;
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("only Kafka's own sockets use this");
    }
}
