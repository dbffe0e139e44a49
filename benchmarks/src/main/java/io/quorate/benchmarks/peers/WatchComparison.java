/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.quorate.client.QuorateClient;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.v1.ClusterStatus;
import io.quorate.v1.ExplainRequest;
import io.quorate.v1.GetHistoryRequest;
import io.quorate.v1.GetStatusRequest;
import io.quorate.v1.Health;
import io.quorate.v1.InspectionServiceGrpc;
import io.quorate.v1.InspectionServiceGrpc.InspectionServiceBlockingStub;
import io.quorate.v1.ListClusterEventsRequest;
import io.quorate.v1.ListGenerationsRequest;
import io.quorate.v1.ListPartitionSummariesRequest;
import io.quorate.v1.ListReplicasRequest;
import io.quorate.v1.ListTopicSummariesRequest;
import io.quorate.v1.WatchClusterRequest;
import io.quorate.v1.WatchClusterResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * Measures what the console's API costs in a cluster of 12,000 partitions: the throughput without and with ten open
 * watches, in turns, and the time of each call that a screen makes.
 *
 * <p>One partition takes records of 1 KiB. The watches are spread over all nodes, name five partitions each, and are open
 * for a minute first. Runs last 2 s: 10 rounds warm up, and 30 count. The calls are timed afterwards, in nine rounds without
 * load. The directory needs 55 GiB.
 */
public final class WatchComparison {
    private static final String TOPIC = "load";
    private static final int PER_TOPIC = 1_000;
    private static final int WATCHES = 10;
    private static final int PARTITIONS_PER_WATCH = 5;
    private static final int IN_FLIGHT = 1_000;
    private static final Duration START_LIMIT = Duration.ofMinutes(5);

    private static final int WARM_UP_ROUNDS = 10;
    private static final int ROUNDS = 30;
    private static final int ROUNDS_OF_CALLS = 9;

    /** Consoles stay open for hours. In their first minute, the nodes still compile the code that serves them. */
    private static final Duration WARM_UP = Duration.ofMinutes(1);

    /** The start of each turn does not count. A watch that opens causes polls that an open one does not. */
    private static final Duration OPENING = Duration.ofMillis(400);

    private final QuorateContender quorate;
    private final DirectChannels channels;
    private final Duration length;

    private WatchComparison(QuorateContender quorate, DirectChannels channels, Duration length) {
        this.quorate = quorate;
        this.channels = channels;
        this.length = length;
    }

    /** The arguments are the launcher, the directory for the nodes, and optionally partitions, ms of a run, and a port. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: WatchComparison LAUNCHER DIR [PARTITIONS [MILLIS [BASE_PORT]]]");
            System.exit(2);
        }
        int partitions = arguments.length > 2 ? Math.max(2, Integer.parseInt(arguments[2])) : 12_000;
        Duration length = Duration.ofMillis(arguments.length > 3 ? Integer.parseInt(arguments[3]) : 2_000);
        int basePort = arguments.length > 4 ? Integer.parseInt(arguments[4]) : Contender.FIRST_BASE_PORT;
        QuorateContender quorate = new QuorateContender(Path.of(arguments[0]).toAbsolutePath(), basePort);
        try (Trial cluster = new Trial(Path.of(arguments[1]));
                DirectChannels channels = new DirectChannels(quorate.clientConfig())) {
            cluster.start(quorate);
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::kill));
            new WatchComparison(quorate, channels, length).run(partitions);
        }
    }

    private void run(int partitions) throws InterruptedException {
        try (Contender.Client client = quorate.connect(TOPIC, 1)) {
            createIdle(partitions - 1);
            Load load = new Load(client);
            // One record in flight spares the disk 15 GB.
            throughput(load, 1, WATCHES, WARM_UP);
            Turns.Run run = watched -> throughput(load, IN_FLIGHT, watched ? WATCHES : 0, length);
            Turns.measure(WARM_UP_ROUNDS, run);
            List<Turns> turns = Turns.measure(ROUNDS, run);
            print(
                    turns,
                    IntStream.range(0, ROUNDS_OF_CALLS)
                            .mapToObj(this::timeCalls)
                            .toList());
        }
    }

    private void createIdle(int partitions) {
        try (QuorateClient client = QuorateClient.connect(quorate.clientConfig())) {
            for (int done = 0; done < partitions; done += PER_TOPIC) {
                client.admin()
                        .createTopic(
                                "idle-" + done / PER_TOPIC, Math.min(PER_TOPIC, partitions - done), Contender.NODES);
                awaitHealthy(1 + Math.min(partitions, done + PER_TOPIC));
            }
        }
    }

    private void awaitHealthy(int partitions) {
        try (Context.CancellableContext watch = Context.current().withCancellation()) {
            watch.run(() -> {
                Iterator<WatchClusterResponse> messages = at(1).withDeadlineAfter(
                                START_LIMIT.toSeconds(), TimeUnit.SECONDS)
                        .watchCluster(WatchClusterRequest.getDefaultInstance());
                ClusterStatus status = ClusterStatus.getDefaultInstance();
                while (status.getHealth() != Health.HEALTH_HEALTHY
                        || status.getPartitions().getTotal() < partitions) {
                    status = messages.next().getStatus();
                }
            });
        }
    }

    /** The watches are spread over the nodes, which is the worst case: each node then polls. */
    private double throughput(Load load, int inFlight, int watches, Duration time) throws InterruptedException {
        Semaphore begun = new Semaphore(0);
        AtomicReference<Throwable> failure = new AtomicReference<>();
        try (Context.CancellableContext open = Context.current().withCancellation()) {
            for (int number = 0; number < watches; number++) {
                WatchClusterRequest.Builder request =
                        WatchClusterRequest.newBuilder().addPartitions(TOPIC + "/0");
                for (int more = 1; more < PARTITIONS_PER_WATCH; more++) {
                    request.addPartitions("idle-0/" + (number * PARTITIONS_PER_WATCH + more));
                }
                String address = quorate.clientAddress(number % Contender.NODES + 1);
                open.run(() -> InspectionServiceGrpc.newStub(channels.to(address))
                        .watchCluster(request.build(), new Watcher(begun, failure)));
            }
            begun.acquire(watches);
            load.recordsPerSecond(inFlight, OPENING);
            double perSecond = load.recordsPerSecond(inFlight, time);
            if (failure.get() != null) {
                throw new IllegalStateException("a watch has ended, so the figure would be too good", failure.get());
            }
            return perSecond;
        }
    }

    /** Releases one permit, at its first message or at its end. */
    private static final class Watcher implements StreamObserver<WatchClusterResponse> {
        private final Semaphore begun;
        private final AtomicReference<Throwable> failure;
        private boolean counted;

        Watcher(Semaphore begun, AtomicReference<Throwable> failure) {
            this.begun = begun;
            this.failure = failure;
        }

        @Override
        public void onNext(WatchClusterResponse message) {
            count();
        }

        @Override
        public void onError(Throwable error) {
            failure.set(error);
            count();
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("the node has ended the watch"));
        }

        private void count() {
            if (!counted) {
                counted = true;
                begun.release();
            }
        }
    }

    private Map<String, Double> timeCalls(int round) {
        InspectionServiceBlockingStub node = at(round % Contender.NODES + 1);
        Map<String, Runnable> calls = new LinkedHashMap<>();
        calls.put("status", () -> node.getStatus(GetStatusRequest.getDefaultInstance()));
        calls.put(
                "all partitions, worst first",
                () -> node.listPartitionSummaries(ListPartitionSummariesRequest.getDefaultInstance()));
        calls.put("topics, after that", () -> node.listTopicSummaries(ListTopicSummariesRequest.getDefaultInstance()));
        calls.put(
                "explain, largest topic",
                () -> node.explain(
                        ExplainRequest.newBuilder().setTopic("idle-0").build()));
        calls.put(
                "replicas",
                () -> node.listReplicas(
                        ListReplicasRequest.newBuilder().setTopic(TOPIC).build()));
        calls.put(
                "generations",
                () -> node.listGenerations(
                        ListGenerationsRequest.newBuilder().setTopic(TOPIC).build()));
        calls.put("events", () -> node.listClusterEvents(ListClusterEventsRequest.getDefaultInstance()));
        calls.put("history", () -> node.getHistory(GetHistoryRequest.getDefaultInstance()));
        Map<String, Double> millis = new LinkedHashMap<>();
        calls.forEach((name, call) -> {
            long start = System.nanoTime();
            call.run();
            millis.put(name, (System.nanoTime() - start) / 1e6);
        });
        return millis;
    }

    private InspectionServiceBlockingStub at(int node) {
        return InspectionServiceGrpc.newBlockingStub(channels.to(quorate.clientAddress(node)))
                .withWaitForReady();
    }

    private static void print(List<Turns> turns, List<Map<String, Double>> rounds) {
        System.out.println("| records/s | with " + WATCHES + " watches | change, % |\n|---|---|---|");
        System.out.println("| " + Turns.cells(turns) + " |");
        System.out.println("\n| call | ms |\n|---|---|");
        for (String call : rounds.get(0).keySet()) {
            System.out.println("| " + call + " | "
                    + Comparison.cell(rounds, round -> requireNonNull(round.get(call)), "%.0f") + " |");
        }
    }
}
