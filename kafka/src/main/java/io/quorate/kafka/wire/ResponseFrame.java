/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.quorate.kafka.versions.OldVersion;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;

/** One response with its length and header. Its size is known before it takes the memory of a socket. */
final class ResponseFrame {
    private final ObjectSerializationCache cache = new ObjectSerializationCache();
    private final ResponseHeaderData header;
    private final short headerVersion;
    private final ApiMessage body;
    private final short version;
    private final int length;

    /** The bytes of the body, if the codec cannot write its version. */
    private final @Nullable ByteBuffer oldBody;

    ResponseFrame(int correlationId, ApiMessage body, short version) {
        ApiMessageType api = ApiMessageType.fromApiKey(body.apiKey());
        OldVersion old = OldVersion.of(api, version);
        this.header = new ResponseHeaderData().setCorrelationId(correlationId);
        this.headerVersion = api.responseHeaderVersion(version);
        this.body = body;
        this.version = version;
        this.oldBody = old == null ? null : old.downgrade(body);
        this.length =
                header.size(cache, headerVersion) + (oldBody == null ? body.size(cache, version) : oldBody.remaining());
    }

    ApiMessage body() {
        return body;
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
            if (oldBody == null) {
                body.write(writer, cache, version);
            } else {
                writer.writeByteBuffer(oldBody);
            }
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
