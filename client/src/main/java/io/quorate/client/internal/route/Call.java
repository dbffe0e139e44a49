/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.grpc.MethodDescriptor;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * One request with all its attempts. It is sent until it is answered, refused for good, or out of time. Its
 * {@link Route} decides where it goes, and after which failures it is repeated. Loop only, except {@link #start}.
 */
public final class Call<Q, R> {
    /** Leads one call to the metadata leader, to a partition, or to the coordinator of a consumer group. */
    public interface Route {
        /** Looks for a node. Leads to {@link Call#send}, {@link Call#retryIn} or {@link Call#fail}. */
        void seek(Call<?, ?> call);

        /** An attempt has failed. Leads to {@link Call#seek}, {@link Call#retryIn} or {@link Call#fail}. */
        void onFailure(Call<?, ?> call, NodeConnection node, Failure failure);

        default void onAnswer(NodeConnection node) {}

        /** The time that the call gets on top of the request timeout. */
        default long extraNanos() {
            return 0;
        }

        /** The call has its result, so a search may stop. */
        default void onEnd() {}

        /** The error of a request that no node has served in time. */
        QuorateException timedOut(String what, Outcome outcome);
    }

    private final ClientLoop loop;
    private final Route route;
    private final String what;
    private final MethodDescriptor<Q, R> method;
    private final Supplier<Q> request;
    private final boolean changes;
    private final CompletableFuture<R> answer;
    private final LoopTasks tasks;
    private final long timeoutNanos;
    private final long deadlineNanos;
    private Optional<Future<?>> deadline = Optional.empty();
    private boolean underWay;
    /** Whether an attempt that has failed may have been carried out. */
    private boolean doubtful;
    /** When the last attempt began that got no answer. */
    private OptionalLong silentSinceNanos = OptionalLong.empty();

    /**
     * @param what    the request and its subject, for messages
     * @param request asked at each attempt
     * @param changes whether the request changes anything
     */
    public Call(
            Cluster cluster,
            Route route,
            String what,
            MethodDescriptor<Q, R> method,
            Supplier<Q> request,
            boolean changes) {
        this.loop = cluster.loop();
        this.route = route;
        this.what = what;
        this.method = method;
        this.request = request;
        this.changes = changes;
        this.answer = loop.newFuture();
        this.tasks =
                new LoopTasks(loop, bug -> answer.completeExceptionally(LoopTasks.exception(what, bug, outcome())));
        this.timeoutNanos = Durations.nanos(cluster.config().requestTimeout()) + route.extraNanos();
        this.deadlineNanos = loop.nanoTime() + timeoutNanos;
    }

    /** Any thread. */
    public CompletableFuture<R> start() {
        tasks.run(() -> {
            deadline = Optional.of(tasks.schedule(timeoutNanos, () -> fail(route.timedOut(what, outcome()))));
            seek();
        });
        return answer;
    }

    public String what() {
        return what;
    }

    public LoopTasks tasks() {
        return tasks;
    }

    public long nanosLeft() {
        return deadlineNanos - loop.nanoTime();
    }

    /** Whether any attempt may have changed something. */
    public Outcome outcome() {
        return changes && (underWay || doubtful) ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** Lets the route look for a node now. */
    public void seek() {
        if (!answer.isDone()) {
            route.seek(this);
        }
    }

    public void retryIn(long nanos) {
        tasks.schedule(nanos, this::seek);
    }

    /** Makes one attempt, which may take this long. */
    public void send(NodeConnection node, long attemptNanos) {
        underWay = true;
        // A firewall that has dropped the connection to one node has probably dropped those to the others too.
        silentSinceNanos.ifPresent(node::reconnectIfOlderThan);
        long sentNanos = loop.nanoTime();
        node.unary(
                tasks,
                method,
                request.get(),
                attemptNanos,
                response -> {
                    route.onAnswer(node);
                    end();
                    answer.complete(response);
                },
                failure -> {
                    underWay = false;
                    doubtful |= !failure.isSureRefusal();
                    if (failure.is("DEADLINE_EXCEEDED") && !failure.fromServer()) {
                        silentSinceNanos = OptionalLong.of(sentNanos);
                    }
                    route.onFailure(this, node, failure);
                });
    }

    public void fail(QuorateException error) {
        end();
        answer.completeExceptionally(error);
    }

    private void end() {
        route.onEnd();
        deadline.ifPresent(timer -> timer.cancel(false));
    }
}
