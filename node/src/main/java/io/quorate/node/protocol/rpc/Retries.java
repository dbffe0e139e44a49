/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.quorate.node.api.Refusal;
import io.quorate.v1.AppendRequest;

/** Decides whether a client is told to send a refused request again. That advice must never lead to a duplicate. */
public final class Retries {
    private Retries() {}

    /**
     * Whether the same request may succeed later or at another node, and is safe to send.
     *
     * @param repeatable whether it is harmless if the request is carried out twice
     */
    public static boolean mayHelp(Refusal refusal, boolean repeatable) {
        return switch (refusal.reason()) {
            case LEADERSHIP_LOST -> repeatable;
            case INTERNAL -> false;
            case NOT_LEADER,
                    NO_LEADER,
                    NO_QUORUM,
                    SHUTTING_DOWN,
                    REPLICA_FAILED,
                    CORRUPT_REPLICA,
                    OVERLOADED,
                    QUOTA_EXCEEDED,
                    DISK_FULL -> true;
            default -> refusal.retryAfterMillis() >= 0;
        };
    }

    /** Whether a request of a unary call or a read can be carried out twice without appending a record twice. */
    public static boolean isRepeatable(Object request) {
        if (!(request instanceof AppendRequest append)) {
            return true;
        }
        return append.getRecords().getProducerId() != 0
                || PayloadBytes.headerOf(PayloadBytes.toPayload(append.getBatch()))
                        .filter(header -> header.producerId() != 0)
                        .isPresent();
    }
}
