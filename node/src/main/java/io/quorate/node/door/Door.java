/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.access.Caller;
import io.quorate.node.door.access.Callers;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.login.Authenticator;
import io.quorate.node.door.login.Credentials;
import io.quorate.node.door.login.Origin;
import io.quorate.node.door.quota.Quotas;
import io.quorate.node.seam.EventLoop;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The one way from a protocol to its node. It logs callers in, and applies rights, quotas, limits and audit to
 * everything that they ask for. A protocol only translates.
 *
 * <p>Any thread may create the door. Its methods run on the event loop, and answer there, possibly before they return.
 */
public final class Door {
    private static final long STARTING_RETRY_MILLIS = 100;

    private final String cluster;
    private final Supplier<NodeApi> node;
    private final EventLoop loop;
    private final Executor hashing;
    private final Consumer<byte[]> random;
    private final long maxInflightBytes;

    /** Null until the node runs. */
    private @Nullable Callers callers;

    /**
     * @param node is asked for each request, and only after {@link #open}
     * @param hashing a worker for the hashes of passwords
     * @param random fills an array with bytes that nobody can guess
     * @param maxInflightBytes the node's limit of unanswered appends, which the users share
     */
    public Door(
            String cluster,
            Supplier<NodeApi> node,
            EventLoop loop,
            Executor hashing,
            Consumer<byte[]> random,
            long maxInflightBytes) {
        this.cluster = cluster;
        this.node = node;
        this.loop = loop;
        this.hashing = hashing;
        this.random = random;
        this.maxInflightBytes = maxInflightBytes;
    }

    /** Starts to decide. Until now every login was refused. */
    public void open(Security security) {
        callers = new Callers(
                security,
                node,
                loop,
                new Authenticator(cluster, security, loop, hashing, random),
                new Quotas(loop, user -> security.state().quotaOf(user), maxInflightBytes));
        callers.start();
    }

    /**
     * Lets a client in, or refuses it. Unless security is on, a client without a valid login gets in too. The protocol
     * must {@link Caller#close} the caller.
     *
     * @param opening what the client has come for: {@link Actions#CONNECT}, or the action of a single call. Its quota
     *     is charged now. Its arguments do not count and its rights are not checked, so the request may still be unread
     * @param listener is told if the caller loses its login later
     */
    public void login(
            Origin origin,
            Credentials credentials,
            Action opening,
            Caller.Listener listener,
            Consumer<Result<Caller>> then) {
        if (callers == null) {
            then.accept(new Result.Refused<>(starting()));
        } else {
            callers.login(origin, credentials, opening, listener, then);
        }
    }

    /**
     * Charges an action and checks its rights. If both allow it, {@code work} gets the node, and its outcome is audited.
     *
     * @param answer gets the refusal of the door, or the outcome of the work
     */
    public <T> void enter(Caller caller, Action action, Grant.Work<T> work, Consumer<Result<T>> answer) {
        requireNonNull(callers).enter(caller, action, work, answer);
    }

    /** The refusal for a client that comes before the node runs. */
    public static Refusal starting() {
        return Refusal.of(Reason.NO_LEADER, "the node is starting and recovers its logs")
                .retryAfter(STARTING_RETRY_MILLIS);
    }
}
