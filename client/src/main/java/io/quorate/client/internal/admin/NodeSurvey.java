/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import io.quorate.client.Admin.NodeAnswer;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Address;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Asks nodes for their own view of the cluster. Loop only, except where it says otherwise. */
final class NodeSurvey {
    /** When all nodes are asked, each has this long to describe itself. */
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final LoopTasks tasks;
    private final CompletableFuture<List<NodeAnswer>> result;
    private final Map<String, Optional<NodeAnswer>> answers = new TreeMap<>();

    private NodeSurvey(Cluster cluster) {
        this.cluster = cluster;
        this.result = cluster.loop().newFuture();
        this.tasks = new LoopTasks(cluster.loop(), result::completeExceptionally);
    }

    /** Asks all known nodes, and then those that their answers name. Any thread. */
    static CompletableFuture<List<NodeAnswer>> askAll(Cluster cluster) {
        NodeSurvey survey = new NodeSurvey(cluster);
        survey.tasks.execute(survey::askNew);
        return survey.result;
    }

    /** Asks one node. Any thread. */
    static CompletableFuture<NodeAnswer> ask(Cluster cluster, Address address) {
        CompletableFuture<NodeAnswer> answer = cluster.loop().newFuture();
        LoopTasks tasks = new LoopTasks(cluster.loop(), answer::completeExceptionally);
        tasks.execute(() -> describe(
                cluster,
                tasks,
                cluster.connection(address.toString()),
                cluster.config().requestTimeout(),
                answer::complete));
        return answer;
    }

    private static void describe(
            Cluster cluster, LoopTasks tasks, NodeConnection node, Duration limit, Consumer<NodeAnswer> taker) {
        long timeout = Math.min(
                Durations.nanos(limit), Durations.nanos(cluster.config().requestTimeout()));
        long askedNanos = cluster.loop().nanoTime();
        node.unary(
                tasks,
                ClusterServiceGrpc.getDescribeClusterMethod(),
                DescribeClusterRequest.newBuilder().setLocal(true).build(),
                timeout,
                new NodeConnection.Answer<DescribeClusterResponse>() {
                    @Override
                    public void onAnswer(DescribeClusterResponse response) {
                        cluster.merge(response, node, askedNanos);
                        taker.accept(new NodeAnswer(
                                response.getNodeId(),
                                node.address(),
                                Optional.of(AdminAnswers.cluster(response)),
                                Optional.empty()));
                    }

                    @Override
                    public void onFailure(Failure failure) {
                        QuorateException error =
                                failure.toException("description by " + node.address(), Outcome.NOT_APPLIED);
                        taker.accept(new NodeAnswer(
                                cluster.nodeIdOf(node), node.address(), Optional.empty(), Optional.of(error)));
                    }
                });
    }

    private void askNew() {
        for (NodeConnection node : cluster.candidates()) {
            if (answers.putIfAbsent(node.address(), Optional.empty()) == null) {
                describe(cluster, tasks, node, NODE_TIMEOUT, this::take);
            }
        }
    }

    private void take(NodeAnswer answer) {
        answers.put(answer.address(), Optional.of(answer));
        askNew();
        if (answers.values().stream().allMatch(Optional::isPresent)) {
            result.complete(answers.values().stream()
                    .flatMap(Optional::stream)
                    .filter(this::isNotAnotherName)
                    .sorted(Comparator.comparing(NodeAnswer::nodeId).thenComparing(NodeAnswer::address))
                    .toList());
        }
    }

    /**
     * Whether the answer came from an address that the node itself gives. The same node may also have answered at a
     * bootstrap address.
     */
    private boolean isNotAnotherName(NodeAnswer answer) {
        return cluster.candidates().stream().anyMatch(node -> node.address().equals(answer.address()));
    }
}
