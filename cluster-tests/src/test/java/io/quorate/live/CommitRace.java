/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.CommitResponse;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.OffsetCommit;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures commits beside appends, in turns of one second. Both are unary calls to the leader of one Raft group, without
 * batching by a client: a member's commit of one offset, and an append of one record of 100 bytes.
 */
final class CommitRace {
    private static final String GROUP = "racing";
    private static final int WARM_UP_TURNS = 8;
    private static final int MANY = 64;
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private CommitRace() {}

    /** Sends one request. */
    private interface Sender<R> {
        void send(StreamObserver<R> answer);
    }

    static void run(LiveCluster cluster, QuorateClient client, String topic, int turns) {
        TopicPartition partition = new TopicPartition(topic, 0);
        // The member's topic stays empty, so that it reads nothing meanwhile.
        cluster.createTopic(client, "appended");
        try (GroupConsumer member = client.consumer(
                GROUP, topic, ConsumerConfig.DEFAULT.withCommitMode(ConsumerConfig.CommitMode.MANUAL))) {
            Await.until(
                    "the member owns " + partition,
                    LiveCluster.FAILOVER_LIMIT,
                    () -> member.poll(Duration.ZERO).isEmpty()
                            && member.fencingToken(partition).isPresent());
            CommitRequest commit = CommitRequest.newBuilder()
                    .setGroup(GROUP)
                    .setMemberId(member.memberId())
                    .build();
            OffsetCommit offset = OffsetCommit.newBuilder()
                    .setTopic(topic)
                    .setGeneration(member.fencingToken(partition).orElseThrow())
                    .build();
            AppendRequest append = AppendRequest.newBuilder()
                    .setTopic("appended")
                    .setRecords(PlainRecords.newBuilder()
                            .addRecords(PlainRecord.newBuilder().setValue(ByteString.copyFrom(new byte[100]))))
                    .build();
            AtomicLong next = new AtomicLong();
            List<ManagedChannel> channels =
                    cluster.bootstrap().stream().map(NodeChannel::to).toList();
            Supplier<Sender<CommitResponse>> commits = () -> {
                int coordinator = client.groups().describe(GROUP).summary().coordinatorId();
                return answer -> GroupServiceGrpc.newStub(channels.get(coordinator - 1))
                        .commit(
                                commit.toBuilder()
                                        .addOffsets(offset.toBuilder().setOffset(next.incrementAndGet()))
                                        .build(),
                                answer);
            };
            Supplier<Sender<AppendResponse>> appends = () -> {
                int leader = cluster.awaitLeader(client, "appended", 0, 1).leaderId();
                return answer ->
                        LogServiceGrpc.newStub(channels.get(leader - 1)).append(append, answer);
            };
            try {
                race(commits, appends, turns);
            } finally {
                channels.forEach(ManagedChannel::shutdownNow);
            }
            assertEquals(
                    next.get(),
                    client.groups().offsets(GROUP).get(0).commit().orElseThrow().offset());
        }
    }

    private static void race(
            Supplier<Sender<CommitResponse>> commit, Supplier<Sender<AppendResponse>> append, int turns) {
        for (int turn = 0; turn < WARM_UP_TURNS; turn++) {
            turn(commit, MANY);
            turn(append, MANY);
        }
        for (int inFlight : List.of(MANY, 1)) {
            List<Long> commits = new ArrayList<>();
            List<Long> appends = new ArrayList<>();
            for (int turn = 0; turn < turns; turn++) {
                commits.addAll(turn(commit, inFlight));
                appends.addAll(turn(append, inFlight));
            }
            print("commits", inFlight, commits, turns);
            print("appends", inFlight, appends, turns);
        }
    }

    /** Looks the leader up, and measures. A turn in which the leader changes is repeated. */
    private static <R> Queue<Long> turn(Supplier<Sender<R>> toLeader, int inFlight) {
        return Await.value(
                "a turn has no failed request",
                LiveCluster.FAILOVER_LIMIT,
                () -> Optional.of(measure(toLeader.get(), inFlight)));
    }

    /** Returns the latency of each request that was sent within the turn, in ns. */
    private static <R> Queue<Long> measure(Sender<R> sender, int inFlight) {
        Queue<Long> latencies = new ConcurrentLinkedQueue<>();
        long endNanos = System.nanoTime() + TURN_NANOS;
        List<Chain<R>> chains = Stream.generate(() -> new Chain<>(sender, endNanos, latencies))
                .limit(inFlight)
                .toList();
        chains.forEach(Chain::send);
        CompletableFuture.allOf(chains.stream().map(chain -> chain.ended).toArray(CompletableFuture<?>[]::new))
                .orTimeout(1, TimeUnit.MINUTES)
                .join();
        return latencies;
    }

    private static void print(String kind, int inFlight, List<Long> nanos, int seconds) {
        Collections.sort(nanos);
        System.out.printf(
                Locale.ROOT,
                "%s, %d in flight: %d a second, median %.2f ms, p99 %.2f ms%n",
                kind,
                inFlight,
                nanos.size() / seconds,
                nanos.get(nanos.size() / 2) / 1e6,
                nanos.get(nanos.size() * 99 / 100) / 1e6);
    }

    /** Sends each request when the one before is answered. */
    private static final class Chain<R> implements StreamObserver<R> {
        private final Sender<R> sender;
        private final long endNanos;
        private final Queue<Long> latencies;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private volatile long sentNanos;

        Chain(Sender<R> sender, long endNanos, Queue<Long> latencies) {
            this.sender = sender;
            this.endNanos = endNanos;
            this.latencies = latencies;
        }

        void send() {
            sentNanos = System.nanoTime();
            if (sentNanos - endNanos < 0) {
                sender.send(this);
            } else {
                ended.complete(null);
            }
        }

        @Override
        public void onNext(R answer) {
            latencies.add(System.nanoTime() - sentNanos);
        }

        @Override
        public void onError(Throwable error) {
            ended.completeExceptionally(error);
        }

        @Override
        public void onCompleted() {
            send();
        }
    }
}
