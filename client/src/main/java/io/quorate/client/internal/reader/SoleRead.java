/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;

/** A read with a call of its own, for nodes whose release has no {@link SharedRead}. Loop only. */
final class SoleRead implements ReadStream {
    private static final long SMALLEST_RESPONSE_BYTES = 4 << 10;

    /** After the last records, a node may still send the end of the log before it ends the call. */
    private static final int LAST_RESPONSES = 2;

    private final Cluster.Target target;
    private final NodeConnection node;
    private final ReadMemory memory;
    private final int windowBytes;
    private final LoopTasks tasks;
    private final Listener listener;
    private final ClientCall<ReadRequest, ReadResponse> call;
    private final long epoch;
    private int requested;
    private long expectedBytes = RESPONSE_BYTES;
    private boolean ended;

    private SoleRead(Cluster.Target target, ReadMemory memory, Listener listener) {
        this.target = target;
        this.node = target.node();
        this.memory = memory;
        this.windowBytes = memory.takeWindow();
        this.tasks = listener.tasks();
        this.listener = listener;
        this.call = node.newRead(LogServiceGrpc.getReadMethod(), windowBytes);
        this.epoch = node.epoch();
    }

    static SoleRead open(Cluster.Target target, ReadRequest request, ReadMemory memory, Listener listener) {
        SoleRead stream = new SoleRead(target, memory, listener);
        stream.call.start(stream.new Responses(), new Metadata());
        stream.call.sendMessage(request);
        stream.call.halfClose();
        return stream;
    }

    @Override
    public Cluster.Target target() {
        return target;
    }

    @Override
    public int requested() {
        return requested;
    }

    @Override
    public long expectedBytes() {
        return expectedBytes;
    }

    @Override
    public void request() {
        requested++;
        call.request(1);
    }

    @Override
    public void cancel() {
        if (!ended) {
            ended = true;
            call.cancel("the reader was closed", null);
            // If the connection has closed, gRPC keeps the call and its unread responses until they are asked for.
            call.request(Integer.MAX_VALUE);
        }
    }

    @Override
    public void leave() {
        if (!ended) {
            ended = true;
            // Not cancelled: nodes count reset streams, and disconnect clients that reset many.
            call.request(LAST_RESPONSES);
        }
    }

    private final class Responses extends ClientCall.Listener<ReadResponse> {
        @Override
        public void onMessage(ReadResponse response) {
            requested--;
            expectedBytes = Math.max(SMALLEST_RESPONSE_BYTES, response.getSerializedSize());
            if (!ended) {
                node.succeeded(epoch);
                tasks.guard(() -> listener.onResponse(SoleRead.this, response));
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            memory.giveBackWindow(windowBytes);
            tasks.guard(() -> end(status, trailers));
        }

        private void end(Status status, Metadata trailers) {
            if (ended) {
                return;
            }
            ended = true;
            if (status.isOk()) {
                listener.onCompleted(SoleRead.this);
                return;
            }
            Failure failure = Failure.of(status, trailers);
            node.failed(epoch, failure);
            listener.onFailed(SoleRead.this, failure);
        }
    }
}
