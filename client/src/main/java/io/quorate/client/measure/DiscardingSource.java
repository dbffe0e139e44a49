/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.client.Admin.NodeInfo;
import io.quorate.client.Admin.TailInfo;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.RecordBatch;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads one partition at its leader, and skips the bytes of the records without a copy or a checksum. */
final class DiscardingSource implements Source {
    private static final long RETRY_MILLIS = 50;
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withMaxInboundMessageSize(2 * RecordBatch.MAX_BYTES);
    private static final MethodDescriptor<ReadRequest, Long> READ = LogServiceGrpc.getReadMethod().toBuilder(
                    LogServiceGrpc.getReadMethod().getRequestMarshaller(), new EndOffset())
            .build();

    private final QuorateClient client;
    private final DirectChannels channels;
    private final String topic;
    private final int partition;
    private final boolean follows;
    private long nextOffset;

    /** Null between two calls. */
    private @Nullable Iterator<Long> call;

    DiscardingSource(ClientConfig config, String topic, int partition, boolean follows) {
        this.client = QuorateClient.connect(config);
        this.channels = new DirectChannels(config);
        this.topic = topic;
        this.partition = partition;
        this.follows = follows;
        try {
            this.nextOffset = firstOffset();
        } catch (RuntimeException failure) {
            close();
            throw failure;
        }
    }

    private long firstOffset() {
        TailInfo tail = client.admin().tail(topic, partition);
        return follows ? tail.highWatermark() : tail.lowWatermark();
    }

    @Override
    public long poll() throws InterruptedException {
        call = call != null ? call : callLeader();
        try {
            if (call != null && call.hasNext()) {
                long records = Math.max(0, call.next() - nextOffset);
                nextOffset += records;
                return records;
            }
            if (call != null && !follows) {
                call = null;
                nextOffset = firstOffset();
                return 0;
            }
        } catch (StatusRuntimeException refusal) {
            QuorateException failure = DirectChannels.exception("the read of " + topic + "/" + partition, refusal);
            if (!failure.isTransient()) {
                throw failure;
            }
        }
        call = null;
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        return 0;
    }

    /** Returns null while the partition has no leader. */
    private @Nullable Iterator<Long> callLeader() {
        int leader =
                client.admin().describeTopic(topic).partitions().get(partition).leaderId();
        ReadRequest request = ReadRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setOffset(nextOffset)
                .setFollow(follows)
                .setCommitted(false)
                .setMaxBatchVersion(BatchHeader.VERSION_2)
                .build();
        for (NodeInfo node : client.admin().describeCluster().nodes()) {
            if (node.nodeId() == leader) {
                return ClientCalls.blockingServerStreamingCall(
                        channels.to(channels.addressOf(leader, node.clientAddress())), READ, OPTIONS, request);
            }
        }
        return null;
    }

    @Override
    public void close() {
        channels.close();
        drain();
        client.close();
    }

    /** gRPC frees the buffers of a blocking call only as its responses are read, also after its channel has closed. */
    private void drain() {
        try {
            while (call != null && call.hasNext()) {
                call.next();
            }
        } catch (StatusRuntimeException closed) {
            call = null;
        }
    }

    /** Takes from a {@link ReadResponse} only the offset after its last batch; 0 if it has none. */
    private static final class EndOffset implements MethodDescriptor.Marshaller<Long> {
        @Override
        public Long parse(InputStream response) {
            try {
                CodedInputStream in = CodedInputStream.newInstance(response);
                long end = 0;
                for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                    if (WireFormat.getTagFieldNumber(tag) == ReadResponse.BATCHES_FIELD_NUMBER) {
                        int outer = in.pushLimit(in.readRawVarint32());
                        end = endOfBatch(in);
                        in.popLimit(outer);
                    } else {
                        in.skipField(tag);
                    }
                }
                return end;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static long endOfBatch(CodedInputStream in) throws IOException {
            long end = 0;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case ReadBatch.BASE_OFFSET_FIELD_NUMBER -> end += in.readUInt64();
                    case ReadBatch.BATCH_FIELD_NUMBER -> {
                        int bytes = in.readRawVarint32();
                        end += BatchHeader.read(in.readRawBytes(RecordBatch.MIN_BYTES), 0)
                                .recordCount();
                        in.skipRawBytes(bytes - RecordBatch.MIN_BYTES);
                    }
                    default -> in.skipField(tag);
                }
            }
            return end;
        }

        @Override
        public InputStream stream(Long end) {
            throw new UnsupportedOperationException("a client sends no response");
        }
    }
}
