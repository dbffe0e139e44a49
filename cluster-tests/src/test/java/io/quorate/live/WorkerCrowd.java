/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.v1.QueueServiceGrpc;
import io.quorate.v1.ReceiveRequest;
import io.quorate.v1.ReceiveResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Many plain gRPC workers of one node. Each calls again a second after its call has ended. */
final class WorkerCrowd implements AutoCloseable {
    private static final int CONNECTIONS = 40;
    private static final int WINDOW_BYTES = 65_535;

    private final List<ManagedChannel> connections;
    private final boolean readsAnswers;
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger answers = new AtomicInteger();
    private final Set<String> refusals = new ConcurrentSkipListSet<>();

    WorkerCrowd(String address, boolean readsAnswers) {
        this.readsAnswers = readsAnswers;
        this.connections = Stream.generate(() -> NettyChannelBuilder.forTarget(address)
                        .usePlaintext()
                        .proxyDetector(any -> null)
                        .directExecutor()
                        .flowControlWindow(WINDOW_BYTES)
                        .build())
                .limit(CONNECTIONS)
                .toList();
    }

    void add(ReceiveRequest request) {
        ManagedChannel connection = connections.get(calls.getAndIncrement() % CONNECTIONS);
        ClientCall<ReceiveRequest, ReceiveResponse> call =
                connection.newCall(QueueServiceGrpc.getReceiveMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        answers.incrementAndGet();
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (connection.isShutdown()) {
                            return;
                        }
                        if (!status.isOk()) {
                            refusals.add(status.getCode() + ": "
                                    + String.valueOf(status.getDescription()).replaceAll("\\d+ (bytes|ms)", "N $1"));
                        }
                        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run)
                                .execute(() -> add(request));
                    }
                },
                new Metadata());
        if (readsAnswers) {
            call.request(1);
        }
        call.sendMessage(request);
        call.halfClose();
    }

    /** How many answers the node has begun to send. */
    int answers() {
        return answers.get();
    }

    Set<String> refusals() {
        return refusals;
    }

    boolean wasRefused(String text) {
        return refusals.stream().anyMatch(refusal -> refusal.contains(text));
    }

    @Override
    public void close() {
        connections.forEach(ManagedChannel::shutdownNow);
    }
}
