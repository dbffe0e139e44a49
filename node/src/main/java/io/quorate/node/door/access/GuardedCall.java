/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.node.api.Refusal;
import io.quorate.node.protocol.rpc.CallGate;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.guard.RequestGuard;
import io.quorate.node.seam.EventLoop;
import io.quorate.v1.GroupServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call between its client and its service. The service starts after the login is checked, and gets a request after
 * its rights are. If the guard ends the call, the call looks cancelled to the service. Event loop only.
 */
final class GuardedCall<Q, P> extends SimpleForwardingServerCall<Q, P> {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedCall.class);

    /** A stream that must end waits two seconds at most for the results of its batches. */
    private static final int DRAIN_STEPS = 100;

    private static final long DRAIN_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final MethodRule<Q, P> rule;
    private final StreamWatch watch;
    private final EventLoop loop;
    private final HeldEvents events = new HeldEvents();
    private Context context = Context.current();
    private Listener<Q> service = new Listener<>() {};
    private Optional<AdminAction> action = Optional.empty();

    /** Turns a response into the part of it that the caller gets. */
    private UnaryOperator<P> visible = UnaryOperator.identity();

    /** Null until the credentials are checked. */
    private @Nullable Caller caller;

    /** True once the service gets no more requests. */
    private boolean ending;

    private boolean closed;

    GuardedCall(ServerCall<Q, P> call, MethodRule<Q, P> rule, StreamWatch watch, EventLoop loop) {
        super(call);
        this.rule = rule;
        this.watch = watch;
        this.loop = loop;
        events.pause();
    }

    Listener<Q> clientEvents() {
        return new ClientEvents();
    }

    void start(Caller identified, Metadata headers, ServerCallHandler<Q, P> next) {
        caller = identified;
        context = context.withValue(Caller.KEY, identified);
        identified.admit(unlessRefused(() -> {
            if (isStream()) {
                watch.add(this);
            }
            service = next.startCall(this, headers);
        }));
    }

    private Caller caller() {
        return requireNonNull(caller);
    }

    private boolean isStream() {
        return !rule.method().getType().serverSendsOneMessage();
    }

    private void authorise(Q request, Runnable serve) {
        events.pause();
        caller().require(() -> rightsOf(request), RequestGuard.requestHeapBytes(), unlessRefused(() -> {
            if (isStream()) {
                caller().keep(rightsOf(request));
            }
            if (rule.audited().test(request)) {
                action = Optional.of(new AdminAction(caller(), (Message) request));
            }
            rule.visible().ifPresent(filter -> visible = response -> caller().show(request, response, filter));
            serve.run();
        }));
    }

    private List<Right> rightsOf(Q request) {
        return rule.rights().apply(request, caller());
    }

    private Consumer<Optional<Refusal>> unlessRefused(Runnable step) {
        return refusal -> {
            if (!ending) {
                inContext(() -> refusal.ifPresentOrElse(this::refuse, () -> events.resumeWith(step)));
            }
        };
    }

    /** A decision may come in a later task, where an exception would stop the node. */
    private void inContext(Runnable step) {
        try {
            context.run(step);
        } catch (RuntimeException bug) {
            LOG.error("{} failed", rule.method().getFullMethodName(), bug);
            refuse(CallGate.internalError());
        }
    }

    /** Ends the stream or some of its lanes if their access is gone. Returns the number of things that it checked. */
    int checkAgain() {
        int checks = 1 + caller().permitCount();
        inContext(() -> caller().checkAgain().ifPresent(refusal -> {
            stopRequests();
            drainThenRefuse(refusal, DRAIN_STEPS);
        }));
        return checks;
    }

    /** A refusal promises that no batch without a result was appended. If that stays open, the stream is broken off. */
    private void drainThenRefuse(Refusal refusal, int stepsLeft) {
        if (caller().awaitsResults() && stepsLeft > 0) {
            loop.schedule(DRAIN_STEP_NANOS, () -> drainThenRefuse(refusal, stepsLeft - 1));
        } else {
            // The last results may wait for a task that is queued already.
            loop.execute(() -> refuse(refusal));
        }
    }

    private void refuse(Refusal refusal) {
        StatusRuntimeException status =
                caller().awaitsResults() ? ErrorMapping.brokenOff(refusal) : ErrorMapping.toStatus(refusal);
        end(status.getStatus(), requireNonNull(status.getTrailers()));
        context.run(detachService()::onCancel);
    }

    private Listener<Q> detachService() {
        stopRequests();
        Listener<Q> detached = service;
        service = new Listener<>() {};
        return detached;
    }

    private void stopRequests() {
        ending = true;
        watch.remove(this);
    }

    private void end(Status status, Metadata trailers) {
        stopRequests();
        if (!closed) {
            closed = true;
            super.close(status, trailers);
        }
    }

    @Override
    public boolean isReady() {
        return !closed && super.isReady();
    }

    @Override
    public void sendHeaders(Metadata headers) {
        if (!closed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public void sendMessage(P response) {
        if (action.isPresent()) {
            action.get().onResponse(response);
        }
        if (!closed) {
            super.sendMessage(visible.apply(response));
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        action.ifPresent(audited -> audited.onClosed(status, trailers));
        action = Optional.empty();
        // Only a reset can fail because of a topic that its request does not name.
        if (caller().isRestricted() && rule.method().equals(GroupServiceGrpc.getResetMethod())) {
            ErrorMapping.refusalOf(status, trailers)
                    .flatMap(refusal -> VisibleParts.ofRefusedReset(refusal, new Viewer(caller())))
                    .ifPresent(this::refuse);
        }
        end(status, trailers);
    }

    private final class ClientEvents extends Listener<Q> {
        /** A single request is served when the client closes its side. It is checked then, however late that is. */
        private @Nullable Q single;

        @Override
        public void onMessage(Q request) {
            deliver(() -> {
                if (rule.method().getType().clientSendsOneMessage()) {
                    single = request;
                    service.onMessage(request);
                } else if (rightsOf(request).isEmpty()) {
                    service.onMessage(request);
                } else {
                    authorise(request, () -> service.onMessage(request));
                }
            });
        }

        @Override
        public void onHalfClose() {
            deliver(() -> {
                Q request = single;
                single = null;
                if (request == null) {
                    service.onHalfClose();
                } else {
                    authorise(request, service::onHalfClose);
                }
            });
        }

        private void deliver(Runnable event) {
            events.deliver(() -> {
                if (!ending) {
                    inContext(event);
                }
            });
        }

        @Override
        public void onReady() {
            events.deliver(() -> inContext(service::onReady));
        }

        @Override
        public void onCancel() {
            context.run(detachService()::onCancel);
        }

        @Override
        public void onComplete() {
            context.run(detachService()::onComplete);
        }
    }
}
