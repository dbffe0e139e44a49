/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.wire.ErrorCodes;
import io.quorate.node.api.Refusal;
import org.apache.kafka.common.protocol.Errors;

/** Picks the errors of Fetch and ListOffsets. A consumer fails for good at an error that Kafka never sends there. */
final class ReadErrors {
    private ReadErrors() {}

    static Errors of(Refusal refusal) {
        if (refusal.reason() == Refusal.Reason.HISTORY_CHANGED) {
            return Errors.FENCED_LEADER_EPOCH;
        }
        Errors usual = ErrorCodes.ofTopic(refusal);
        return switch (usual) {
            case UNKNOWN_TOPIC_OR_PARTITION, OFFSET_OUT_OF_RANGE, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_SERVER_ERROR ->
                usual;
            // No topic that a client may read can have this name.
            case INVALID_REQUEST, POLICY_VIOLATION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            // Every client backs off and retries after this one.
            default -> Errors.NOT_LEADER_OR_FOLLOWER;
        };
    }
}
