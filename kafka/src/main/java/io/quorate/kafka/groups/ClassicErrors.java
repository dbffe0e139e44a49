/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.ErrorCodes;
import io.quorate.node.api.Refusal;
import org.apache.kafka.common.protocol.Errors;

/** Translates refusals into the errors that clients expect in the classic protocol. */
final class ClassicErrors {
    private ClassicErrors() {}

    static Errors of(Refusal refusal) {
        return switch (refusal.reason()) {
            case FENCED -> Errors.ILLEGAL_GENERATION;
            case MEMBER_FENCED -> Errors.FENCED_INSTANCE_ID;
            // A deletion has met staged offsets.
            case TRANSACTION_PENDING -> Errors.NON_EMPTY_GROUP;
            case LIMIT_REACHED -> Errors.GROUP_MAX_SIZE_REACHED;
            // The Java client gives up if a sync is answered with COORDINATOR_LOAD_IN_PROGRESS.
            case OVERLOADED, QUOTA_EXCEEDED -> Errors.COORDINATOR_NOT_AVAILABLE;
            // Clients ask the same node again after a pause. A held group has no members, so no sync gets this.
            case TOPIC_LINKED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case INVALID_ARGUMENT -> ofField(refusal.metadata().getOrDefault("field", ""));
            default -> ErrorCodes.ofGroup(refusal);
        };
    }

    private static Errors ofField(String field) {
        return switch (field) {
            case "group" -> Errors.INVALID_GROUP_ID;
            case "member_id" -> Errors.UNKNOWN_MEMBER_ID;
            case "session_timeout_ms" -> Errors.INVALID_SESSION_TIMEOUT;
            case "protocols" -> Errors.INCONSISTENT_GROUP_PROTOCOL;
            default -> Errors.INVALID_REQUEST;
        };
    }
}
