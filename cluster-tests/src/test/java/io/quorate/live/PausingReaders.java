/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.StatusProto;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Many plain gRPC reads of one partition. Each takes one response and then pauses, like an application whose database
 * hangs. They use the default window of HTTP/2, 64 KiB.
 */
final class PausingReaders implements AutoCloseable {
    private static final int WINDOW_BYTES = 65_535;
    private static final int READERS_PER_CONNECTION = 100;

    private final List<ManagedChannel> connections = new ArrayList<>();
    private final List<PausingReader> readers = new ArrayList<>();

    /** One read and its state. */
    static final class PausingReader extends ClientCall.Listener<ReadResponse> {
        private final ClientCall<ReadRequest, ReadResponse> call;
        private int responses;
        private String end = "";

        private PausingReader(ClientCall<ReadRequest, ReadResponse> call) {
            this.call = call;
        }

        synchronized int responses() {
            return responses;
        }

        /** Reason and whether there is a time to try again; empty while the read goes on. */
        synchronized String end() {
            return end;
        }

        @Override
        public synchronized void onMessage(ReadResponse response) {
            responses++;
        }

        @Override
        public synchronized void onClose(Status status, Metadata trailers) {
            end = describe(status, trailers);
        }
    }

    PausingReaders(String address, String topic, int count) {
        for (int i = 0; i < count; i++) {
            if (i % READERS_PER_CONNECTION == 0) {
                connections.add(NettyChannelBuilder.forTarget(address)
                        .usePlaintext()
                        .flowControlWindow(WINDOW_BYTES)
                        .maxInboundMessageSize(16 << 20)
                        .build());
            }
            ClientCall<ReadRequest, ReadResponse> call = connections
                    .get(connections.size() - 1)
                    .newCall(LogServiceGrpc.getReadMethod(), CallOptions.DEFAULT);
            PausingReader reader = new PausingReader(call);
            readers.add(reader);
            call.start(reader, new Metadata());
            call.request(1);
            // Half of the readers take batches as stored. The node decodes or rewrites them for the others.
            call.sendMessage(ReadRequest.newBuilder()
                    .setMaxBatchVersion(i % 2 == 0 ? 2 : 1)
                    .setPlain(i % 4 == 1)
                    .setTopic(topic)
                    .setEarliest(true)
                    .build());
            call.halfClose();
        }
    }

    List<PausingReader> all() {
        return readers;
    }

    /** Lets each read take one more response. */
    void goOn() {
        readers.forEach(reader -> reader.call.request(1));
    }

    private static String describe(Status status, Metadata trailers) {
        com.google.rpc.Status details = StatusProto.fromStatusAndTrailers(status, trailers);
        String reason = "";
        boolean retry = false;
        try {
            for (var detail : details.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    reason = detail.unpack(ErrorInfo.class).getReason();
                }
                retry |= detail.is(RetryInfo.class);
            }
        } catch (InvalidProtocolBufferException malformed) {
            throw new AssertionError(malformed);
        }
        return reason.isEmpty() ? status.toString() : reason + (retry ? ", with a time to try again" : "");
    }

    @Override
    public void close() {
        // The shutdown does not reach a call that the node has ended. Only a cancel frees its unread responses.
        readers.forEach(reader -> reader.call.cancel("the test is over", null));
        connections.forEach(ManagedChannel::shutdownNow);
    }
}
