/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;

/** One response with its length and header. Its size is known before it takes the memory of a socket. */
final class ResponseFrame {
    private final ObjectSerializationCache cache = new ObjectSerializationCache();
    private final ResponseHeaderData header;
    private final short headerVersion;
    private final ApiMessage body;
    private final short version;
    private final int length;

    ResponseFrame(int correlationId, ApiMessage body, short version) {
        this.header = new ResponseHeaderData().setCorrelationId(correlationId);
        this.headerVersion = ApiMessageType.fromApiKey(body.apiKey()).responseHeaderVersion(version);
        this.body = body;
        this.version = version;
        this.length = header.size(cache, headerVersion) + body.size(cache, version);
    }

    int bytes() {
        return Integer.BYTES + length;
    }

    ByteBuf write(ByteBufAllocator memory) {
        ByteBuf frame = memory.ioBuffer(bytes());
        try {
            Writer writer = new Writer(frame.nioBuffer(0, bytes()));
            writer.writeInt(length);
            header.write(writer, cache, headerVersion);
            body.write(writer, cache, version);
            return frame.writerIndex(bytes());
        } catch (RuntimeException bug) {
            frame.release();
            throw bug;
        }
    }

    private static final class Writer extends ByteBufferAccessor {
        private Writer(ByteBuffer target) {
            super(target);
        }

        @Override
        public void writeRecords(BaseRecords records) {
            if (records instanceof Batches batches) {
                batches.parts().forEach(this::writeByteBuffer);
            } else {
                super.writeRecords(records);
            }
        }
    }
}
