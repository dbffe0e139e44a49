/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.node.api.Refusal;
import io.quorate.node.protocol.rpc.CallGate;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.UnreadAnswers;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;

/**
 * Carries one {@link PartitionRead} on a stream of its own. The client gets more only after it has read everything.
 * Event loop only.
 */
final class ReadCall implements PartitionRead.Outlet, OpenStreams.Call {
    private final LogContext context;
    private final ServerCallStreamObserver<ReadResponse> client;
    private final PartitionRead read;
    private Runnable endSigns = () -> {};

    ReadCall(LogContext context, ServerCallStreamObserver<ReadResponse> client) {
        this.context = context;
        this.client = client;
        this.read = new PartitionRead(context, this, UnreadAnswers.account());
    }

    void start(ReadRequest request) {
        client.setOnReadyHandler(read::resume);
        client.setOnCancelHandler(this::end);
        client.setOnCloseHandler(this::end);
        if (context.streams().admit(this, client)) {
            boolean follows = request.getFollow();
            endSigns = context.signs().begin(() -> sendSignOfLife(follows));
            read.start(request);
        }
    }

    private void sendSignOfLife(boolean follows) {
        if ((follows || read.waitsForQuota()) && client.isReady()) {
            read.currentMarks().ifPresent(read::sendMarks);
        }
    }

    @Override
    public boolean isReady() {
        return client.isReady();
    }

    @Override
    public void respond(ReadResponse response, long costBytes) {
        client.onNext(response);
    }

    @Override
    public void onFinished() {
        client.onCompleted();
        end();
    }

    @Override
    public void onRefused(Refusal refusal) {
        client.onError(ErrorMapping.withRetryable(refusal, refusal.retryMayHelp(true)));
        end();
    }

    @Override
    public void shutDown() {
        read.onRefused(CallGate.shuttingDown());
    }

    private void end() {
        read.cancel();
        endSigns.run();
        context.streams().remove(this);
    }
}
