/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.container;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Writers that append 1 MiB at a time to one node. Unlike the Java client, they do not slow down when it refuses them. */
public final class Surge implements AutoCloseable {
    static final int RECORDS_PER_APPEND = 16;

    private static final int RECORD_BYTES = 64 << 10;
    private static final long RETRY_MILLIS = 1_000;

    private final int port;
    private final AppendRequest sample;
    private final List<ManagedChannel> connections = new ArrayList<>();
    private final AtomicLong acknowledged = new AtomicLong();

    /** How often each text was the reason for a refusal, with its numbers left out. */
    private final Map<String, Long> refusals = new ConcurrentSkipListMap<>();

    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong answers = new AtomicLong();
    private volatile boolean stopped;

    public Surge(int port, String topic) {
        this.port = port;
        byte[] value = new byte[RECORD_BYTES];
        new Random(1).nextBytes(value);
        PlainRecords.Builder records = PlainRecords.newBuilder();
        for (int i = 0; i < RECORDS_PER_APPEND; i++) {
            records.addRecords(PlainRecord.newBuilder().setValue(ByteString.copyFrom(value)));
        }
        this.sample =
                AppendRequest.newBuilder().setTopic(topic).setRecords(records).build();
    }

    /** Starts more writers, each with a connection of its own. */
    public void add(int writers, List<Integer> partitions) {
        for (int i = 0; i < writers; i++) {
            ManagedChannel connection = Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
                    .build();
            connections.add(connection);
            append(
                    connection,
                    sample.toBuilder()
                            .setPartition(partitions.get(i % partitions.size()))
                            .build());
        }
    }

    /** Begins no further appends. */
    public void stop() {
        stopped = true;
    }

    boolean isIdle() {
        return answers.get() == sent.get();
    }

    public long acknowledgedMib() {
        return acknowledged.get();
    }

    public boolean wasRefused(String text) {
        return refusals.keySet().stream().anyMatch(reason -> reason.contains(text));
    }

    private void append(ManagedChannel connection, AppendRequest request) {
        if (stopped) {
            return;
        }
        sent.incrementAndGet();
        LogServiceGrpc.newStub(connection).append(request, new StreamObserver<>() {
            @Override
            public void onNext(AppendResponse response) {
                acknowledged.incrementAndGet();
            }

            @Override
            public void onCompleted() {
                answers.incrementAndGet();
                append(connection, request);
            }

            @Override
            public void onError(Throwable error) {
                String reason = String.valueOf(Status.fromThrowable(error).getDescription());
                refusals.merge(reason.replaceAll("\\d+", "N"), 1L, Long::sum);
                answers.incrementAndGet();
                CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS)
                        .execute(() -> append(connection, request));
            }
        });
    }

    @Override
    public void close() {
        stop();
        connections.forEach(ManagedChannel::shutdownNow);
    }

    @Override
    public String toString() {
        return acknowledged + " MiB acknowledged, refusals " + refusals;
    }
}
