/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.v1.Assignment;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.JoinRequest;
import io.quorate.v1.JoinResponse;
import io.quorate.v1.MemberHeartbeat;
import io.quorate.v1.MemberHello;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps one member connected to its coordinator, whichever node that is, and sends its heartbeats. Loop only. */
final class JoinStream {
    interface Listener {
        void onAssignment(Assignment assignment);

        /** The coordinator has confirmed a message. Called after the assignment that came with the answer. */
        void onConfirmed(Lease.Moment sent, long sessionMillis);

        /** The member cannot join or go on. The stream has ended. */
        void onRefused(Failure failure);

        /** The content of the next heartbeat. */
        MemberHeartbeat.Builder heartbeat();
    }

    private record Sent(long sequence, Lease.Moment at) {}

    /** Another node is asked if an answer takes this long, or a third of the session. */
    private static final long PATIENCE_MILLIS = 1_500;
    /** Each silence in a row adds the first patience, so that a slow coordinator gets to answer in the end. */
    private static final int MAX_SILENCES = 4;

    private static final long TOPIC_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Logger LOG = LoggerFactory.getLogger(JoinStream.class);

    private final CoordinatorRoute route;
    private final LoopTasks tasks;
    private final MemberHello hello;
    private final Listener listener;
    private Optional<Call> call = Optional.empty();
    /** The next step: to connect, to send a heartbeat, or to give up waiting for an answer. */
    private Optional<Future<?>> timer = Optional.empty();

    private int silences;
    /** When the last silence began. */
    private long silentSinceNanos;

    private boolean joined;
    private boolean handingOver;
    private boolean awaitsTopic;

    JoinStream(CoordinatorRoute route, LoopTasks tasks, MemberHello hello, Listener listener) {
        this.route = route;
        this.tasks = tasks;
        this.hello = hello;
        this.listener = listener;
    }

    void connect() {
        call = route.choose().map(Call::new);
        call.ifPresentOrElse(Call::start, () -> plan(route.pauseNanos(), this::connect));
    }

    /** Connects again after MEMBER_FENCED, so that the session lasts while the member finishes its records. */
    void connectToHandOver() {
        handingOver = true;
        connect();
    }

    boolean hasJoined() {
        return joined;
    }

    /** Sends a heartbeat now, or as soon as there is a connection. */
    void beat() {
        call.filter(open -> open.answered).ifPresent(Call::sendHeartbeat);
    }

    void close() {
        timer.ifPresent(running -> running.cancel(false));
        call.ifPresent(open -> open.stream.cancel("the member leaves this stream", null));
        call = Optional.empty();
    }

    private void plan(long delayNanos, Runnable step) {
        timer.ifPresent(running -> running.cancel(false));
        timer = Optional.of(tasks.schedule(delayNanos, step));
    }

    private void failed(NodeConnection node, Failure failure) {
        close();
        if (route.mayPass(failure) || joined && (!failure.fromServer() || failure.is("FEATURE_NOT_ENABLED"))) {
            plan(route.failed(node, failure), this::connect);
        } else if (failure.is("UNKNOWN_TOPIC") && hello.getFormerMemberIdsCount() > 0) {
            // An older coordinator takes a member that joins anew only when all its topics exist.
            if (!awaitsTopic) {
                LOG.warn(
                        "group '{}' cannot be joined anew, and the member keeps trying: {}",
                        hello.getGroup(),
                        failure.message());
            }
            awaitsTopic = true;
            plan(TOPIC_RETRY_NANOS, this::connect);
        } else {
            listener.onRefused(failure);
        }
    }

    /** The stream to one node. */
    private final class Call extends ClientCall.Listener<JoinResponse> {
        private final NodeConnection node;
        private final ClientCall<JoinRequest, JoinResponse> stream;
        private final long epoch;
        private final Deque<Sent> unconfirmed = new ArrayDeque<>();
        private long nextSequence;
        private boolean answered;

        private Call(NodeConnection node) {
            if (silences > 0) {
                node.reconnectIfOlderThan(silentSinceNanos);
            }
            this.node = node;
            this.stream = node.newSession(GroupServiceGrpc.getJoinMethod());
            this.epoch = node.epoch();
        }

        private void start() {
            stream.start(this, new Metadata());
            stream.request(2);
            send(JoinRequest.newBuilder()
                    .setHello(hello.toBuilder().setResume(joined).setHandingOver(handingOver)));
        }

        private void sendHeartbeat() {
            send(JoinRequest.newBuilder().setHeartbeat(listener.heartbeat().setSequence(nextSequence)));
        }

        private void send(JoinRequest.Builder request) {
            if (unconfirmed.isEmpty()) {
                awaitAnswer();
            }
            unconfirmed.add(new Sent(nextSequence++, Lease.Moment.now()));
            stream.sendMessage(request.build());
        }

        private void awaitAnswer() {
            long first = joined ? Math.min(PATIENCE_MILLIS, hello.getSessionTimeoutMs() / 3) : PATIENCE_MILLIS;
            long millis = first * (1 + silences);
            long sinceNanos = route.cluster().loop().nanoTime();
            plan(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
                silentSinceNanos = sinceNanos;
                silences = Math.min(MAX_SILENCES, silences + 1);
                Failure silence = Failure.local("DEADLINE_EXCEEDED", "no answer within " + millis + " ms");
                node.failed(epoch, silence);
                failed(node, silence);
            });
        }

        private void ifCurrent(Runnable event) {
            if (call.equals(Optional.of(this))) {
                tasks.guard(event);
            }
        }

        @Override
        public void onMessage(JoinResponse response) {
            stream.request(1);
            ifCurrent(() -> receive(response));
        }

        private void receive(JoinResponse response) {
            boolean resumed = joined && !answered;
            joined = true;
            answered = true;
            silences = 0;
            node.succeeded(epoch);
            route.onAnswer(node);
            Sent confirmed = null;
            while (!unconfirmed.isEmpty() && unconfirmed.element().sequence() <= response.getAcknowledged()) {
                confirmed = unconfirmed.remove();
            }
            if (confirmed != null && unconfirmed.isEmpty()) {
                // A late answer leaves little of the lease, so the next heartbeat cannot wait.
                long interval = TimeUnit.MILLISECONDS.toNanos(response.getHeartbeatIntervalMs());
                boolean late = Lease.Moment.now().nanos() - confirmed.at().nanos() > interval;
                plan(resumed || late ? 0 : interval, this::sendHeartbeat);
            } else if (confirmed != null) {
                awaitAnswer();
            }
            if (response.hasAssignment()) {
                listener.onAssignment(response.getAssignment());
            }
            if (confirmed != null) {
                listener.onConfirmed(confirmed.at(), response.getSessionTimeoutMs());
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ifCurrent(() -> {
                Failure failure = status.isOk()
                        ? Failure.local("UNAVAILABLE", node.address() + " ended the stream")
                        : Failure.of(status, trailers);
                node.failed(epoch, failure);
                failed(node, failure);
            });
        }
    }
}
