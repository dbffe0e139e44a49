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
 */
public record IncomingBatch(Payload payload, OptionalLong triedSince, OptionalLong expectedNextOffset) {
    /** Reads the header of a batch without verifying it. Empty if the bytes are too few for a batch. */
    public static Optional<BatchHeader> headerOf(Payload batch) {
        return batch.size() < RecordBatch.MIN_BYTES
                ? Optional.empty()
                : Optional.of(BatchHeader.read(batch.array(), batch.arrayOffset()));
    }
}
