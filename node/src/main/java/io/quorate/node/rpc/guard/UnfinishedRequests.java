/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc.guard;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Limits the memory of requests that have not arrived completely. gRPC keeps the start of a message until the rest comes,
 * which may be never, and flow control does not count those bytes. It also keeps the whole request of a unary call, unparsed,
 * until the client closes its side.
 *
 * <p>Above the limit, the calls that have been silent for the longest time are ended. So stalled clients cannot keep
 * others out. Event loop only.
 */
final class UnfinishedRequests extends ServerStreamTracer.Factory {
    private static final Context.Key<Upload> UPLOAD = Context.key("upload");
    private static final long RETRY_MILLIS = 1_000;

    private final long limitBytes;

    /** The uploads that hold bytes, in the order of their last progress. */
    private final Set<Upload> holders = new LinkedHashSet<>();

    private long usedBytes;

    UnfinishedRequests(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** The upload of the current call. */
    static Upload upload() {
        return UPLOAD.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Upload();
    }

    /** Never ends the last holder, which is the call that gRPC is working on. */
    private void makeRoom() {
        while (usedBytes > limitBytes && holders.size() > 1) {
            Upload stalest = holders.iterator().next();
            Refusal refusal = Refusal.of(
                            Reason.OVERLOADED,
                            "unfinished requests take " + usedBytes + " bytes on this node, and the limit is "
                                    + limitBytes
                                    + "; this one has been silent for the longest time, so send it again in one go")
                    .retryAfter(RETRY_MILLIS);
            stalest.close();
            stalest.end.accept(refusal);
        }
    }

    /** The bytes that one call has received and that its service has not got yet. */
    final class Upload extends ServerStreamTracer {
        /** The heap of the last request that the service has got. It does not count towards the limit. */
        long parsedBytes;

        private Consumer<Refusal> end = refusal -> {};
        private long heldBytes;
        private boolean closed;

        /** @param end ends the call and frees its bytes */
        void whenEvicted(Consumer<Refusal> end) {
            this.end = end;
        }

        private void add(long bytes) {
            if (!closed) {
                heldBytes += bytes;
                usedBytes += bytes;
                holders.remove(this);
                holders.add(this);
                makeRoom();
            }
        }

        /** Returns the bytes that were held. */
        long release() {
            long released = heldBytes;
            usedBytes -= heldBytes;
            heldBytes = 0;
            holders.remove(this);
            return released;
        }

        void close() {
            closed = true;
            release();
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(UPLOAD, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            add(bytes);
        }
    }
}
