/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.guard;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.protocol.rpc.ClientStream;
import io.quorate.node.seam.Clock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Limits the memory of the bytes that have arrived and that no service has got yet. gRPC keeps the start of a message
 * until the rest comes, which may be never. It keeps the request of a unary call until the client closes its side. And it
 * keeps a whole flow-control window for each stream whose service asks for no more messages.
 *
 * <p>Above the limit, a call that has stalled is ended, so that it cannot keep others out. If none has, the newest ones
 * are. Busy clients send in turns, and would otherwise end each other for ever. All loops of a port share the limit, under
 * the lock of this object.
 */
final class UnfinishedRequests extends ServerStreamTracer.Factory {
    private static final Context.Key<Upload> UPLOAD = Context.key("upload");
    private static final long RETRY_MILLIS = 1_000;

    /** A request has stalled after this much silence, or when it has taken this long in all. */
    private static final long MAX_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A client that sends less is still silent. */
    private static final int PROGRESS_BYTES = 8 << 10;

    /** A request overtakes those that make no progress while its first bytes arrive, this many. Calls in turns never do. */
    private static final int OVERTAKING_BYTES = 128 << 10;

    /** The flag and the length in front of each gRPC message. */
    static final int PREFIX_BYTES = 5;

    /** The objects that keep one frame. */
    private static final int FRAME_OVERHEAD_BYTES = 128;

    /**
     * A frame that shares the buffer of a socket's read may keep many times its size alive. That is allowed only for
     * large frames, where it saves time, and only while little memory is in use.
     */
    private static final int MIN_SHARED_FRAME_BYTES = 12 << 10;

    private static final int MAX_BYTES_WHILE_SHARING = 4 << 20;

    private final long limitBytes;
    private final Clock clock;

    /** The uploads that hold bytes, the one with the oldest request first. */
    private final Set<Upload> holders = new LinkedHashSet<>();

    private long usedBytes;
    private long receivedBytes;

    /** A call is overtaken if it has made no progress since the port had received fewer bytes than this. */
    private long overtakenBelow;

    UnfinishedRequests(long limitBytes, Clock clock) {
        this.limitBytes = limitBytes;
        this.clock = clock;
    }

    /** The upload of the current call. */
    static Upload upload() {
        return UPLOAD.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Upload();
    }

    /** Ends calls outside the lock, because their services may run at once. */
    private void makeRoom() {
        for (List<Runnable> ends = evict(); !ends.isEmpty(); ends = evict()) {
            ends.forEach(Runnable::run);
        }
    }

    /** Returns the steps that end calls, if some must end. That is never the last holder, so the largest request passes. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private synchronized List<Runnable> evict() {
        if (usedBytes <= limitBytes || holders.size() <= 1) {
            return List.of();
        }
        Refusal refusal = Refusal.of(
                        Reason.OVERLOADED,
                        "unfinished requests take " + usedBytes + " bytes on this node, and the limit is "
                                + limitBytes
                                + "; send this one again, without a pause and with fewer at once")
                .retryAfter(RETRY_MILLIS);
        List<Runnable> ends = new ArrayList<>();
        for (Upload loser : stalest().map(List::of).orElseGet(this::withoutRoom)) {
            loser.evicted = true;
            loser.close();
            ends.add(() -> loser.end.accept(refusal));
        }
        return ends;
    }

    /**
     * A call also counts as stalled once others have sent a quarter of the limit, so that a quick client need not wait for
     * the clock. That can happen to every call of a large crowd, and on a slow node every call gets old. So one in the
     * older half of the memory ends only if it is silent, or if it is old and a quick one shows that the node is not to blame.
     */
    private Optional<Upload> stalest() {
        long now = clock.nanoTime();
        long olderBytes = 0;
        Upload stalest = null;
        for (Upload holder : holders) {
            olderBytes += holder.neededBytes();
            boolean isOld = now - holder.sinceNanos >= MAX_AGE_NANOS;
            boolean isSlow = isOld || receivedBytes - holder.receivedAtProgress >= limitBytes / 4;
            boolean hasStalled = now - holder.progressNanos >= MAX_SILENCE_NANOS
                    || (isSlow && olderBytes > limitBytes / 2)
                    || (isOld && holder.receivedAtProgress < overtakenBelow);
            boolean leavesNoRoom = holder.heldBytes > limitBytes / 2;
            if ((hasStalled || leavesNoRoom)
                    && (stalest == null || holder.receivedAtProgress < stalest.receivedAtProgress)) {
                stalest = holder;
            }
        }
        return Optional.ofNullable(stalest);
    }

    /** The calls that will not fit once the older ones are whole. Until they end, they take turns from those that will. */
    private List<Upload> withoutRoom() {
        List<Upload> losers = new ArrayList<>();
        long room = limitBytes;
        for (Upload holder : holders) {
            if (holder.neededBytes() > room) {
                losers.add(holder);
            } else {
                room -= holder.neededBytes();
            }
        }
        return losers;
    }

    /** The bytes that one call has received and that have not been parsed yet. */
    final class Upload extends ServerStreamTracer implements ClientStream.Arrivals {
        /** The heap of the last request that the service has got. It does not count towards the limit. Deciding loop only. */
        long parsedBytes;

        /** Those of the request that the service is getting. Deciding loop only. */
        VerifiedBatches verified = VerifiedBatches.NONE;

        /** Whether this is the stream of a peer whose hello was accepted. */
        volatile boolean acceptedPeer;

        private Consumer<Refusal> end = refusal -> {};
        private volatile boolean closed;
        private boolean evicted;

        /** The bytes that wait, and the memory that is counted for them. */
        private long waitingBytes;

        private long heldBytes;

        /** The length that the prefix of the oldest waiting request names. It is 0 unless a frame began with that prefix. */
        private long announcedBytes;

        /** When the oldest of these bytes began to wait, and when the last ones came. */
        private long sinceNanos;

        private long progressNanos;

        /** The bytes that the port had received by these two times. */
        private long receivedAtStart;

        private long receivedAtProgress;

        /** The part of the next message that gRPC has taken from the frames. */
        private long messageBytes;

        /** @param end ends the call and frees its bytes; any loop may run it */
        void whenEvicted(Consumer<Refusal> end) {
            this.end = end;
        }

        @Override
        public boolean beforeFrame(ByteBuf frame, boolean last) {
            int bytes = frame.readableBytes();
            synchronized (UnfinishedRequests.this) {
                if (closed) {
                    return false;
                }
                if (waitingBytes == 0 && bytes >= PREFIX_BYTES) {
                    announcedBytes = frame.getUnsignedInt(frame.readerIndex() + 1);
                }
                waitingBytes += bytes;
                receivedBytes += bytes;
                hold(heldBytes + bytes + FRAME_OVERHEAD_BYTES);
                if (waitingBytes >= OVERTAKING_BYTES && waitingBytes - bytes < OVERTAKING_BYTES) {
                    overtakenBelow = Math.max(overtakenBelow, receivedAtStart);
                }
                return bytes < MIN_SHARED_FRAME_BYTES || usedBytes > MAX_BYTES_WHILE_SHARING;
            }
        }

        @Override
        public void afterFrame() {
            if (!closed) {
                makeRoom();
            }
        }

        /** Whether the port can keep more of this stream without a risk that it must end one. */
        boolean hasRoomToWait() {
            synchronized (UnfinishedRequests.this) {
                return usedBytes < limitBytes / 2;
            }
        }

        /** Stops counting the message that is parsed now. Returns its size on the wire. */
        long release() {
            long released = messageBytes;
            messageBytes = 0;
            synchronized (UnfinishedRequests.this) {
                long left = closed ? 0 : Math.max(0, waitingBytes - PREFIX_BYTES - released);
                long leftHeld = left == 0 ? 0 : heldBytes * left / waitingBytes;
                // The next request of a stream is a new one.
                hold(0);
                hold(leftHeld);
                waitingBytes = left;
                announcedBytes = 0;
            }
            return released;
        }

        /** Stops counting. Returns false if the call was evicted, although its end may still be on the way. */
        boolean close() {
            synchronized (UnfinishedRequests.this) {
                closed = true;
                hold(0);
                return !evicted;
            }
        }

        @Override
        public void streamClosed(Status status) {
            close();
        }

        /** The memory that it will hold when its request is whole. */
        private long neededBytes() {
            return Math.max(heldBytes, Math.min(announcedBytes, limitBytes / 2));
        }

        private void hold(long bytes) {
            if (bytes == 0) {
                holders.remove(this);
            } else if (heldBytes == 0 || bytes / PROGRESS_BYTES > heldBytes / PROGRESS_BYTES) {
                progressNanos = clock.nanoTime();
                receivedAtProgress = receivedBytes;
                if (heldBytes == 0) {
                    sinceNanos = progressNanos;
                    receivedAtStart = receivedBytes;
                    holders.add(this);
                }
            }
            usedBytes += bytes - heldBytes;
            heldBytes = bytes;
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(UPLOAD, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            messageBytes += bytes;
        }
    }
}
