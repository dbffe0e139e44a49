/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.grpc.MethodDescriptor;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.client.internal.route.Call;
import io.quorate.client.internal.route.Cluster;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends requests to the coordinators of consumer groups, and remembers which nodes those are. Another instance does the
 * same for transactional ids.
 */
public final class Coordinators {
    private static final int MAX_REMEMBERED = 10_000;
    /** A node may hold a request for three seconds, while the first group of the cluster is made. */
    private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(4);
    /** A node holds a request for a second at most during an election. */
    private static final long MEMBER_ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_250);

    /** A transaction that is at work, or was just aborted, ends within this time. */
    private static final long TRANSACTION_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Cluster cluster;
    /** By group. Loop only. */
    private final Map<String, NodeConnection> known = new HashMap<>();

    public Coordinators(Cluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Sends a request that changes nothing, until it is answered, refused for good, or out of time. Any thread.
     *
     * @param what the request and its subject, for messages
     */
    public <Q, R> CompletableFuture<R> ask(String group, String what, MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(cluster, route(group), what, method, () -> request, false).start();
    }

    /** As {@link #ask}, for a change. It may be sent more than once. */
    public <Q, R> CompletableFuture<R> change(String group, String what, MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(cluster, route(group), what, method, () -> request, true).start();
    }

    /** As {@link #change}, but waits only briefly for a transaction, whose producer may be gone. */
    public <Q, R> CompletableFuture<R> changeAsAdmin(
            String group, String what, MethodDescriptor<Q, R> method, Q request) {
        CoordinatorRoute route = route(group).withTransactionPatience(TRANSACTION_PATIENCE_NANOS);
        return new Call<>(cluster, route, what, method, () -> request, true).start();
    }

    /** As {@link #change}, but leaves a silent node sooner. */
    <Q, R> CompletableFuture<R> changeAsMember(String group, String what, MethodDescriptor<Q, R> method, Q request) {
        return changeSoon(group, what, method, () -> request);
    }

    /** As {@link #changeAsMember}. Each attempt asks for the request. */
    public <Q, R> CompletableFuture<R> changeSoon(
            String group, String what, MethodDescriptor<Q, R> method, Supplier<Q> request) {
        CoordinatorRoute route = new CoordinatorRoute(cluster, this, group, MEMBER_ATTEMPT_NANOS);
        return new Call<>(cluster, route, what, method, request, true).start();
    }

    CoordinatorRoute route(String group) {
        return new CoordinatorRoute(cluster, this, group, ATTEMPT_NANOS);
    }

    Optional<NodeConnection> of(String group) {
        return Optional.ofNullable(known.get(group));
    }

    void remember(String group, NodeConnection node) {
        if (known.size() > MAX_REMEMBERED) {
            known.clear();
        }
        known.put(group, node);
    }

    void doubt(String group, NodeConnection node) {
        known.remove(group, node);
    }
}
