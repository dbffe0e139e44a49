/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.session;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionRequest;
import io.quorate.v1.AppendSessionResponse;
import io.quorate.v1.LogServiceGrpc;

/** Carries one append session on a stream of its own, to a node whose release has no shared streams. Loop only. */
final class OwnStream extends ClientCall.Listener<AppendSessionResponse> implements AppendSession.Carrier {
    private final AppendSession session;
    private final NodeConnection node;
    private final ClientCall<AppendSessionRequest, AppendSessionResponse> call;
    private final long epoch;
    private final boolean presumedOld;
    private boolean closed;

    private OwnStream(AppendSession session, boolean presumedOld) {
        this.session = session;
        this.presumedOld = presumedOld;
        this.node = session.node();
        this.call = node.newSession(LogServiceGrpc.getAppendSessionMethod());
        this.epoch = node.epoch();
    }

    /** @param presumedOld whether the node refused a shared stream some time ago, and not just now */
    static void carry(AppendSession session, boolean presumedOld) {
        new OwnStream(session, presumedOld).start();
    }

    private void start() {
        call.start(this, new Metadata());
        // The number of responses is bounded by the batches under way.
        call.request(Integer.MAX_VALUE);
        AppendSessionRequest.Builder open = AppendSessionRequest.newBuilder().setOpen(session.openOn(this));
        session.transactionalOpen().ifPresent(open::setOpenTransactional);
        call.sendMessage(open.build());
    }

    @Override
    public boolean isStrict() {
        return false;
    }

    @Override
    public void send(AppendSessionBatch batch) {
        call.sendMessage(AppendSessionRequest.newBuilder().setBatch(batch).build());
    }

    @Override
    public void close(boolean answered) {
        closed = true;
        if (answered) {
            // Closed instead of cancelled: nodes count reset streams, and disconnect clients that reset many.
            call.halfClose();
        } else {
            call.cancel("the client has left the session", null);
        }
    }

    @Override
    public void onMessage(AppendSessionResponse response) {
        if (!closed && response.hasOpened()) {
            node.succeeded(epoch);
            if (presumedOld && response.getOpened().getMaxBatchVersion() > 0) {
                // Only a shared stream would hear when the cluster begins to take newer batches.
                node.noteUpgraded();
                close(true);
                session.onEnded(Failure.local("UNAVAILABLE", node.address() + " has been upgraded"));
            }
        }
        session.onResponse(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (closed) {
            return;
        }
        Failure failure = status.isOk() ? AppendSession.endedBy(node) : Failure.of(status, trailers);
        if (!status.isOk()) {
            node.failed(epoch, failure);
        }
        session.onEnded(failure);
    }
}
