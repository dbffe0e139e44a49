/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadResponse;

/** A read that is one lane of a {@link SharedRead}. The node reports the end of the log even without credit. */
final class ReadLane implements ReadStream {
    private final SharedRead shared;
    private final long number;
    private final Cluster.Target target;
    private final Listener listener;
    /** Negative if the last batch was larger than the rest of the credit. */
    private long creditBytes;

    private long lastBatchBytes;
    private boolean answered;
    private boolean ended;

    ReadLane(SharedRead shared, long number, Cluster.Target target, Listener listener) {
        this.shared = shared;
        this.number = number;
        this.target = target;
        this.listener = listener;
    }

    @Override
    public Cluster.Target target() {
        return target;
    }

    @Override
    public void request() {
        long bytes = RESPONSE_BYTES - Math.min(0, creditBytes);
        creditBytes += bytes;
        shared.grant(number, bytes);
    }

    @Override
    public int requested() {
        return (int) ((Math.max(0, creditBytes) + RESPONSE_BYTES - 1) / RESPONSE_BYTES);
    }

    @Override
    public long expectedBytes() {
        return Math.max(RESPONSE_BYTES, lastBatchBytes);
    }

    @Override
    public void cancel() {
        ended = true;
        shared.cancel(number);
    }

    @Override
    public void leave() {
        cancel();
    }

    void receive(ReadResponse response) {
        answered = true;
        for (ReadBatch batch : response.getBatchesList()) {
            lastBatchBytes = batch.getBatch().size();
            creditBytes -= lastBatchBytes;
        }
        tell(() -> listener.onResponse(this, response));
    }

    void signOfLife() {
        if (answered) {
            tell(listener::onSignOfLife);
        }
    }

    void nodeSilent() {
        tell(listener::onNodeSilent);
    }

    void complete() {
        tell(() -> listener.onCompleted(this));
    }

    void fail(Failure failure) {
        tell(() -> listener.onFailed(this, failure));
    }

    void unsupported() {
        tell(() -> listener.onUnsupported(this));
    }

    private void tell(Runnable event) {
        if (!ended) {
            listener.tasks().guard(event);
        }
    }
}
