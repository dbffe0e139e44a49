/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.stream;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;

/** Limits the batches that wait while the node asks the metadata leader about their topics. Event loop only. */
final class WaitingAppends {
    private static final long MAX_BYTES = 16 << 20;

    /** Even an empty batch takes memory for its objects. */
    private static final int MIN_BATCH_BYTES = 256;

    private static final long RETRY_MILLIS = 1_000;

    private long usedBytes;

    boolean admits(IncomingBatch batch) {
        return usedBytes == 0 || usedBytes + bytesOf(batch) <= MAX_BYTES;
    }

    void add(IncomingBatch batch) {
        usedBytes += bytesOf(batch);
    }

    void remove(IncomingBatch batch) {
        usedBytes -= bytesOf(batch);
    }

    static Refusal refusal() {
        return Refusal.of(
                        Reason.OVERLOADED,
                        "too many appends to unknown topics wait for the metadata leader; the limit is " + MAX_BYTES
                                + " bytes")
                .retryAfter(RETRY_MILLIS);
    }

    private static int bytesOf(IncomingBatch batch) {
        return Math.max(MIN_BATCH_BYTES, batch.payload().size());
    }
}
