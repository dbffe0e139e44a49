/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Caller;
import io.quorate.node.door.login.Origin;
import io.quorate.node.door.quota.Pace;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * One stream of a user, as a protocol carries it: it logs in at the door, opens one session or read, and ends with the
 * first refusal. All methods but {@link #open} and {@link #hangUp} run on the node's loop.
 */
final class UserStream implements Caller.Listener {
    /** The services that all streams of a run share. */
    record Context(Clients clients, RightsChecker rights, AuditChecker audit) {}

    private static final int RENEWAL_MILLIS = 200;

    private final Context context;
    private final SimulatedUser user;

    private final Operation operation;
    private final ClientPort port;
    private final Consumer<Refusal> onEnded;
    private SimulatedUser.Key key;
    private LongSupplier clusterMillis = () -> 0;
    private Optional<Caller> caller = Optional.empty();
    private Runnable cancel = () -> {};
    private boolean served;
    private boolean stopped;
    private boolean ended;

    /** @param onEnded runs at the client */
    UserStream(Context context, SimulatedUser user, Operation operation, ClientPort port, Consumer<Refusal> onEnded) {
        this.context = context;
        this.user = user;
        this.key = user.key().orElseThrow();
        this.operation = operation;
        this.port = port;
        this.onEnded = onEnded;
    }

    ClientPort port() {
        return port;
    }

    /** @param begin opens the session or read, and returns the action that cancels it */
    void open(Action opening, BiFunction<Door, Caller, Runnable> begin) {
        port.send(door -> {
            clusterMillis = door::timeMillis;
            Origin origin = new Origin(user.addressAt(port.node()), 1, true, user.certificate());
            door.login(
                    origin,
                    key.credentials(),
                    opening,
                    this,
                    login -> login.ifOkOrElse(
                            admitted -> {
                                caller = Optional.of(admitted);
                                if (ended) {
                                    admitted.close();
                                } else {
                                    key.issued().ifPresent(token -> {
                                        token.onAdmitted(port.node());
                                        // Half of the clients renew their login, as those of Kafka do.
                                        if (context.clients().time().nowMillis() % 2 == 0) {
                                            renewSoon(admitted);
                                        }
                                    });
                                    cancel = begin.apply(door, admitted);
                                }
                            },
                            this::end));
        });
    }

    private void renewSoon(Caller admitted) {
        context.clients().after(RENEWAL_MILLIS, "user-renewal", () -> {
            SimulatedUser.Key newest = user.key().orElseThrow();
            if (ended || port.isReset()) {
                return;
            }
            if (newest.equals(key)) {
                renewSoon(admitted);
                return;
            }
            port.send(door -> door.renew(admitted, newest.credentials(), result -> {
                result.ifOkOrElse(renewed -> key = newest, refusal -> {});
                renewSoon(admitted);
            }));
        });
    }

    /** The node has accepted a batch, or has delivered records. */
    void onServed() {
        served = true;
        context.rights().onServed(port.node(), user, key, operation);
        key.issued().ifPresent(token -> token.onServed(port.node(), clusterMillis.getAsLong()));
    }

    /** Whether the door wants no more messages. */
    boolean isStopped() {
        return stopped;
    }

    Pace pace() {
        return caller.orElseThrow().pace();
    }

    @Override
    public void stopRequests() {
        stopped = true;
    }

    @Override
    public void end(Refusal refusal) {
        if (ended) {
            return;
        }
        close();
        Reason reason = refusal.reason();
        Clients clients = context.clients();
        clients.verdict()
                .require(
                        reason != Reason.INTERNAL && reason != Reason.INVALID_ARGUMENT,
                        Invariant.ANSWER_PLAUSIBLE,
                        () -> user.name() + " sent a valid request, but was refused: " + refusal);
        if (reason == Reason.UNAUTHENTICATED) {
            key.issued().ifPresent(token -> token.onUnauthenticated(port.node(), refusal));
        }
        if (reason == Reason.PERMISSION_DENIED || reason == Reason.UNAUTHENTICATED) {
            context.audit().onRefused(port.node(), user.addressAt(port.node()));
            clients.sightings().met(served ? endedBy(reason) : RareState.STREAM_REFUSED_WITHOUT_ACCESS);
        } else if (served && refusal.message().contains("cannot confirm")) {
            clients.sightings().met(RareState.STREAM_ENDED_WITH_THE_LEASE);
        }
        port.reply(() -> onEnded.accept(refusal));
    }

    private RareState endedBy(Reason reason) {
        if (reason == Reason.UNAUTHENTICATED) {
            return RareState.STREAM_ENDED_WITH_ITS_LOGIN;
        }
        return operation == Operation.WRITE
                ? RareState.SESSION_ENDED_WITH_ITS_RIGHT
                : RareState.READ_ENDED_WITH_ITS_RIGHT;
    }

    private void close() {
        ended = true;
        stopped = true;
        cancel.run();
        caller.ifPresent(Caller::close);
    }

    void hangUp() {
        port.hangUp(this::close);
    }
}
