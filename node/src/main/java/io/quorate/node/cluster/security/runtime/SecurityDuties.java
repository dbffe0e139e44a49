/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.runtime;

import io.quorate.node.api.Result;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.cluster.metadata.Outcome;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.cluster.security.AuditEvent;
import io.quorate.node.cluster.security.SecuritySetup;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The recurring work of an admitted node: it renews the {@link AccessLease}, has the first administrator created, and
 * ships the {@link AuditLog}. In a cluster that has never used security, it has no timer. Event loop only.
 */
public final class SecurityDuties {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ReplicaContext node;
    private final MetadataService metadata;
    private final AuditLog audit;
    private final AccessLease lease;
    private final Founding founding;
    private final Runnable onChange;

    /** Holds until the lease begins. */
    private final Certainty atStart;

    private EventLoop.Timer timer = () -> {};
    private boolean scheduled;
    private boolean stopped;

    /** Whether the node needs the lease. It follows {@link AccessState#isInUse}. */
    private boolean leased;

    private long toldRevision;
    private Certainty toldCertainty;

    SecurityDuties(
            ReplicaContext node,
            MetadataService metadata,
            SecuritySetup setup,
            AccessHistory history,
            AuditLog audit,
            Runnable onChange) {
        this.node = node;
        this.metadata = metadata;
        this.audit = audit;
        this.onChange = onChange;
        lease = new AccessLease(node.loop(), metadata.replica(), this::workSoon);
        founding = new Founding(
                node, metadata, setup.firstAdministrator(), history == AccessHistory.FOUNDING, this::audit);
        leased = state().isInUse();
        atStart = certaintyAtStart(setup, leased ? AccessHistory.USERS : history);
        toldCertainty = atStart;
    }

    private static Certainty certaintyAtStart(SecuritySetup setup, AccessHistory history) {
        if (history == AccessHistory.USERS || setup.firstAdministrator().isPresent()) {
            return Certainty.NOT_CONFIRMED;
        }
        if (!setup.ports().get().hasTls()) {
            return Certainty.CURRENT;
        }
        // Logins need TLS, so this cluster may have users of which the disk knows nothing.
        return history == AccessHistory.NO_USERS ? Certainty.STALE : Certainty.NOT_CONFIRMED;
    }

    AccessState state() {
        return metadata.registry().access();
    }

    boolean has(Feature feature) {
        return metadata.registry().features().isOn(feature);
    }

    long timeMillis() {
        return node.time().millis();
    }

    Certainty certainty() {
        if (!lease.hasBegun()) {
            return state().isInUse() ? Certainty.NOT_CONFIRMED : atStart;
        }
        if (founding.isAwaited()) {
            return Certainty.AWAITS_ADMINISTRATOR;
        }
        return leased && !lease.isValid() ? Certainty.STALE : Certainty.CURRENT;
    }

    void whenCurrent(Runnable then) {
        if (stopped || !metadata.knowsLeader()) {
            then.run();
        } else {
            metadata.whenCurrentOrLate(then);
        }
    }

    void change(AccessChange change, Consumer<Result<Integer>> answer) {
        metadata.changeAccess(
                change,
                outcome -> answer.accept(
                        outcome instanceof Outcome.Refused refused
                                ? new Result.Refused<>(refused.refusal())
                                : new Result.Ok<>(((Outcome.AccessChanged) outcome).things())));
    }

    void audit(AuditEvent event) {
        if (isAudited() && audit.add(event)) {
            workSoon();
        }
    }

    private boolean isAudited() {
        return state().isInUse() || state().hasHadUser();
    }

    AuditLog.Backlog auditBacklog() {
        return audit.backlog();
    }

    /** Call it at the start, too. */
    public void onRegistryChanged() {
        boolean wasOpen = !leased && (lease.hasBegun() || atStart == Certainty.CURRENT);
        leased = state().isInUse();
        if (leased && wasOpen) {
            // Creating the first user must not interrupt the clients of a running cluster.
            lease.grant();
        }
        if (hasWork() || state().revision() != toldRevision) {
            workSoon();
        }
    }

    /** Handles a message of another node's duties. Returns false if the message is of another kind. */
    public boolean deliver(NodeId from, PeerMessage.Exchange message) {
        Optional<Errand> errand = Errand.in(message);
        if (errand.isEmpty()) {
            return false;
        }
        if (errand.get().subject() == Errand.BOOTSTRAP) {
            founding.onErrand(errand.get());
        } else if (message instanceof PeerMessage.Answer) {
            audit.onStored(errand.get());
        } else {
            audit.store(
                    errand.get(), () -> node.transport().send(from, errand.get().done()));
        }
        return true;
    }

    /** Tries to store the waiting audit events before the node stops. */
    public void leave(Runnable onLeft) {
        if (isAudited()) {
            node.loop().execute(() -> audit.flush(onLeft));
        } else {
            onLeft.run();
        }
    }

    public void stop() {
        stopped = true;
        timer.cancel();
    }

    private boolean needsLease() {
        return leased || !lease.hasBegun() && atStart != Certainty.CURRENT;
    }

    private boolean hasWork() {
        return needsLease() || isAudited() || founding.isDue();
    }

    /** The work gets a task of its own, because the callers are in the middle of a replica's turn. */
    private void workSoon() {
        if (!scheduled) {
            scheduled = true;
            node.loop().execute(this::work);
        }
    }

    private void work() {
        scheduled = false;
        timer.cancel();
        if (stopped) {
            return;
        }
        if (needsLease()) {
            lease.renewIfDue();
        }
        if (lease.hasBegun()) {
            founding.work();
        }
        if (isAudited()) {
            audit.work();
        }
        if (state().revision() != toldRevision || certainty() != toldCertainty) {
            toldRevision = state().revision();
            toldCertainty = certainty();
            onChange.run();
        }
        if (hasWork()) {
            timer = node.loop().schedule(TICK_NANOS, this::workSoon);
        }
    }
}
