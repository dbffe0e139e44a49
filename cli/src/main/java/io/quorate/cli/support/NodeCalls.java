/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.support;

import static java.util.Objects.requireNonNull;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Pause;
import io.quorate.cli.bundle.Part;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Asks chosen nodes. A question without an answer is no error: it is noted among the things that the bundle lacks. */
final class NodeCalls implements AutoCloseable {
    private static final long PAUSE_MILLIS = 100;
    private static final int LEADER_RETRIES = 20;
    private static final List<String> LEADER_CHANGES = List.of("NOT_LEADER", "NO_LEADER", "LEADERSHIP_LOST");

    private final DirectChannels channels;
    private final Duration timeout;
    private final List<String> missing;
    private final Map<Integer, DescribeClusterResponse> views;
    private final Map<Integer, String> addresses = new TreeMap<>();

    /** By node id: whether that node is the one that answers at its address. */
    private final Map<Integer, Boolean> reached = new TreeMap<>();

    NodeCalls(
            ClientConfig config, Map<Integer, DescribeClusterResponse> views, Duration timeout, List<String> missing) {
        this.channels = new DirectChannels(config);
        this.timeout = timeout;
        this.missing = missing;
        this.views = views;
        views.forEach((id, view) -> view.getNodesList().stream()
                .filter(node ->
                        node.getNodeId() == id && !node.getClientAddress().isEmpty())
                .forEach(node -> addresses.put(id, channels.addressOf(id, node.getClientAddress()))));
    }

    Duration timeout() {
        return timeout;
    }

    /**
     * @param what the part of the bundle, such as "the settings of node 2"
     * @throws CliException if the user lacks the right
     */
    <Q, P> Optional<P> ask(int node, String what, MethodDescriptor<Q, P> method, Q request) {
        return ask(node, what, method, request, 0);
    }

    /** Like {@link #ask}, for a question that only a leader answers. The leadership may have left that node. */
    <Q, P> Optional<P> askLeader(int node, String what, MethodDescriptor<Q, P> method, Q request) {
        return ask(node, what, method, request, LEADER_RETRIES);
    }

    private <Q, P> Optional<P> ask(int node, String what, MethodDescriptor<Q, P> method, Q request, int retries) {
        String address = addresses.get(node);
        if (address == null) {
            return lack(what, "node " + node + " has not answered");
        }
        return reached.computeIfAbsent(node, id -> isAt(id, address))
                ? call(node, address, what, method, request, retries)
                : Optional.empty();
    }

    /** A view may have come through a bootstrap address, while a wrong {@code client.advertise} leads elsewhere. */
    private boolean isAt(int node, String address) {
        String what = "all but the view of node " + node;
        String clusterId = requireNonNull(views.get(node)).getClusterId();
        DescribeClusterRequest request = DescribeClusterRequest.newBuilder()
                .setLocal(true)
                .setOnlyTopic("")
                .build();
        return call(node, address, what, ClusterServiceGrpc.getDescribeClusterMethod(), request, 0)
                .flatMap(found ->
                        found.getNodeId() == node && found.getClusterId().equals(clusterId)
                                ? Optional.of(found)
                                : lack(
                                        what,
                                        "node " + found.getNodeId() + " of the cluster " + found.getClusterId()
                                                + " answers at " + address + "; correct client.advertise"))
                .isPresent();
    }

    private <Q, P> Optional<P> call(
            int node, String address, String what, MethodDescriptor<Q, P> method, Q request, int retries) {
        Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        CallOptions options = CallOptions.DEFAULT.withDeadline(deadline).withMaxInboundMessageSize(Part.MAX_BYTES);
        while (true) {
            try {
                return Optional.of(ClientCalls.blockingUnaryCall(channels.to(address), method, options, request));
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                    return lack(what, "node " + node + " runs an older release");
                }
                QuorateException failure = DirectChannels.exception(address, e);
                if (retries > 0 && LEADER_CHANGES.contains(failure.reason())) {
                    Pause.millis(PAUSE_MILLIS);
                    return ask((int) failure.number("leader_id").orElse(node), what, method, request, retries - 1);
                }
                CliException refusal = CliException.of(failure);
                if (refusal.reason().equals("PERMISSION_DENIED")) {
                    throw refusal.withAdvice("a support bundle needs an administrator");
                }
                if (!refusal.reason().equals("QUOTA_EXCEEDED")
                        || deadline.timeRemaining(TimeUnit.MILLISECONDS) <= PAUSE_MILLIS) {
                    return lack(what, String.valueOf(refusal.getMessage()));
                }
                Pause.millis(PAUSE_MILLIS);
            }
        }
    }

    private <P> Optional<P> lack(String what, String why) {
        missing.add("the bundle lacks " + what + ": " + why);
        return Optional.empty();
    }

    @Override
    public void close() {
        channels.close();
    }
}
