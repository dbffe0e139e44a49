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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Many plain gRPC reads of some partitions. Each takes one response and then pauses, like an application whose database
 * hangs. They use the default window of HTTP/2, 64 KiB.
 */
public final class PausingReaders implements AutoCloseable {
    public static final String OVERLOADED = "OVERLOADED, with a time to try again";

    private static final int WINDOW_BYTES = 65_535;
    private static final int READERS_PER_CONNECTION = 100;

    private final List<ManagedChannel> connections = new ArrayList<>();
    private final List<PausingReader> readers = new ArrayList<>();

    /** One read and its state. */
    private static final class PausingReader extends ClientCall.Listener<ReadResponse> {
        private final ClientCall<ReadRequest, ReadResponse> call;
        private int responses;
        /** Reason and whether there is a time to try again; empty while the read goes on. */
        private String end = "";

        private PausingReader(ClientCall<ReadRequest, ReadResponse> call) {
            this.call = call;
        }

        synchronized boolean hasMoreOrEndedAs(Set<String> ends) {
            return responses > 1 || ends.contains(end);
        }

        synchronized boolean isOverloaded() {
            return end.equals(OVERLOADED);
        }

        @Override
        public synchronized String toString() {
            return responses + " responses; " + (end.isEmpty() ? "still open" : end);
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

    public PausingReaders(String address, String topic, List<Integer> partitions, int count) {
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
                    .setPartition(partitions.get(i % partitions.size()))
                    .setEarliest(true)
                    .build());
            call.halfClose();
        }
    }

    /** Whether the node has ended a read for lack of memory. */
    public boolean anyIsOverloaded() {
        return readers.stream().anyMatch(PausingReader::isOverloaded);
    }

    /** Lets each read take one more response, and waits until it has that response or one of these ends. */
    public void goOn(Set<String> ends, Duration limit) {
        readers.forEach(reader -> reader.call.request(1));
        Await.until("every reader has more, or knows why not", limit, () -> {
            for (PausingReader reader : readers) {
                if (!reader.hasMoreOrEndedAs(ends)) {
                    throw new IllegalStateException("a reader has " + reader);
                }
            }
            return true;
        });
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
