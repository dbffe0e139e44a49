/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.routing;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.AppendTrace;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeEvent;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.seam.Clock;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.RecordBatch;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Reports the answers to client requests to an observer. Costs one small object per batch. Event loop only. */
record ObservedRequests(Clock clock, ReplicaObserver observer) {

    /** Reports an immediate result if it is a refusal, and returns it. */
    <T> Result<T> answered(Result<T> result) {
        if (result instanceof Result.Refused<T> refused) {
            observer.onRefused(NodeEvent.NO_GROUP, refused.refusal());
        }
        return result;
    }

    AppendTarget observe(long groupId, AppendTarget target) {
        return new ObservedTarget(clock, observer, groupId, target);
    }

    ReadSink observe(long groupId, ReadSink sink) {
        return new ObservedSink(observer, groupId, sink);
    }

    private record ObservedTarget(Clock clock, ReplicaObserver observer, long groupId, AppendTarget target)
            implements AppendTarget {

        @Override
        public long generation() {
            return target.generation();
        }

        @Override
        public long nextOffset() {
            return target.nextOffset();
        }

        @Override
        public long lowWatermark() {
            return target.lowWatermark();
        }

        @Override
        public TopicSettings settings() {
            return target.settings();
        }

        @Override
        public boolean isDiskBusy() {
            return target.isDiskBusy();
        }

        @Override
        public boolean isLed() {
            return target.isLed();
        }

        @Override
        public void append(
                Payload batch,
                boolean verified,
                OptionalLong triedSince,
                OptionalLong expectedNextOffset,
                AppendListener listener) {
            // The header is not verified yet. The count is used only if the batch is accepted, and then it is correct.
            int records = batch.size() < RecordBatch.MIN_BYTES
                    ? 0
                    : BatchHeader.read(batch.array(), batch.arrayOffset()).recordCount();
            target.append(
                    batch,
                    verified,
                    triedSince,
                    expectedNextOffset,
                    new ObservedAppend(this, records, batch.size(), clock.nanoTime(), listener));
        }
    }

    private record ObservedAppend(
            ObservedTarget to, int records, int sizeBytes, long begunNanos, AppendListener listener)
            implements AppendListener {

        @Override
        public @Nullable AppendTrace sampledTrace() {
            return listener.sampledTrace();
        }

        @Override
        public void onProposed(long appendTimeMillis) {
            listener.onProposed(appendTimeMillis);
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            to.observer.onAppendAnswered(to.groupId, records, sizeBytes, to.clock.nanoTime() - begunNanos, duplicate);
            listener.onCommitted(baseOffset, generation, duplicate);
        }

        @Override
        public void onRefused(Refusal refusal) {
            to.observer.onRefused(to.groupId, refusal);
            listener.onRefused(refusal);
        }
    }

    private record ObservedSink(ReplicaObserver observer, long groupId, ReadSink sink) implements ReadSink {

        @Override
        public void onBegin(long startOffset) {
            sink.onBegin(startOffset);
        }

        @Override
        public long maxChunkBytes() {
            return sink.maxChunkBytes();
        }

        @Override
        public boolean wantsFullChunks() {
            return sink.wantsFullChunks();
        }

        @Override
        public boolean isReady() {
            return sink.isReady();
        }

        @Override
        public boolean hasRoomFor(long sizeBytes) {
            return sink.hasRoomFor(sizeBytes);
        }

        @Override
        public void onSlice(Slice slice) {
            observer.onReadAnswered(groupId, slice.batches().size(), slice.payloadBytes());
            sink.onSlice(slice);
        }

        @Override
        public void onCaughtUp(Marks marks) {
            sink.onCaughtUp(marks);
        }

        @Override
        public void onEnd(Marks marks) {
            sink.onEnd(marks);
        }

        @Override
        public void onRefused(Refusal refusal) {
            observer.onRefused(groupId, refusal);
            sink.onRefused(refusal);
        }
    }
}
