/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.quota;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;
import io.quorate.v1.LogServiceGrpc;
import java.util.Optional;

/** Delays the next message of a call, for its quota and then for its slice. HTTP/2 flow control holds back the client meanwhile. */
final class PacedCall<Q, P> extends SimpleForwardingServerCall<Q, P> {
    private final Tenant tenant;
    private final ClientSlices slices;
    private final boolean carriesBatches;
    private final Runnable awaitSlice = this::awaitSlice;
    private final Runnable takeMessages = this::takeMessages;
    private Optional<TokenBucket> pausedBy = Optional.empty();
    private int wantedMessages;

    PacedCall(ServerCall<Q, P> call, Tenant tenant, ClientSlices slices) {
        super(call);
        this.tenant = tenant;
        this.slices = slices;
        this.carriesBatches = Quotas.calls(call, LogServiceGrpc.getAppendSessionMethod())
                || Quotas.calls(call, LogServiceGrpc.getMultiAppendMethod());
    }

    @Override
    public void request(int messages) {
        wantedMessages += messages;
        if (carriesBatches && tenant instanceof MeteredUser user) {
            pausedBy = user.pausingSessions();
        }
        pausedBy.ifPresentOrElse(bucket -> bucket.pause(awaitSlice), awaitSlice);
    }

    private void awaitSlice() {
        slices.enter(tenant, takeMessages);
    }

    private void takeMessages() {
        int messages = wantedMessages;
        wantedMessages = 0;
        if (messages > 0) {
            super.request(messages);
        }
    }

    /** @param onEnd runs once, however the call ends */
    Listener<Q> listen(Listener<Q> service, Runnable onEnd) {
        return new SimpleForwardingServerCallListener<>(service) {
            private boolean ended;

            @Override
            public void onMessage(Q message) {
                slices.measure(() -> super.onMessage(message));
            }

            @Override
            public void onHalfClose() {
                slices.measure(super::onHalfClose);
            }

            @Override
            public void onCancel() {
                end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                end();
                super.onComplete();
            }

            private void end() {
                if (!ended) {
                    ended = true;
                    pausedBy.ifPresent(bucket -> bucket.forget(awaitSlice));
                    slices.forget(tenant, takeMessages);
                    onEnd.run();
                }
            }
        };
    }
}
