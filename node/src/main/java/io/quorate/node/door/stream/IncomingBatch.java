/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.stream;

import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.RecordBatch;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An encoded batch with the arguments of {@link io.quorate.node.api.AppendTarget#append}. The partition verifies the
 * bytes, and keeps them without a copy.
 *
 * @param traceparent see {@link io.quorate.node.api.AppendTracer#begin}; the protocol limits its length
 */
public record IncomingBatch(
        Payload payload, OptionalLong triedSince, OptionalLong expectedNextOffset, String traceparent) {
    /** A batch whose sender names no span. */
    public IncomingBatch(Payload payload, OptionalLong triedSince, OptionalLong expectedNextOffset) {
        this(payload, triedSince, expectedNextOffset, "");
    }

    /** Reads the header of a batch without verifying it. Empty if the bytes are too few for a batch. */
    public static Optional<BatchHeader> headerOf(Payload batch) {
        return batch.size() < RecordBatch.MIN_BYTES
                ? Optional.empty()
                : Optional.of(BatchHeader.read(batch.array(), batch.arrayOffset()));
    }
}
