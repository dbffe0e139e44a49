/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Explains why a request was not carried out. The services turn it into a gRPC status (docs/reference/errors.md).
 *
 * @param reason a stable code for programs
 * @param message a readable text that names the problem, the limit, the value and the cure
 * @param metadata the keys that are documented for the reason, sorted
 * @param retryAfterMillis how long to wait before a retry; negative if the same request would fail again
 */
public record Refusal(Reason reason, String message, Map<String, String> metadata, long retryAfterMillis) {
    /** The same names as quorate.v1.ErrorReason. */
    public enum Reason {
        NOT_LEADER,
        NO_LEADER,
        LEADERSHIP_LOST,
        FENCED,
        PRODUCER_FENCED,
        OUT_OF_SEQUENCE,
        UNKNOWN_PRODUCER,
        UNKNOWN_TOPIC,
        UNKNOWN_PARTITION,
        TOPIC_RECREATED,
        TOPIC_EXISTS,
        INVALID_ARGUMENT,
        RECORD_TOO_LARGE,
        CORRUPT_BATCH,
        OVERLOADED,
        TRIMMED,
        BEYOND_TAIL,
        SHUTTING_DOWN,
        REPLICA_FAILED,
        NO_QUORUM,
        NOT_ENOUGH_NODES,
        CORRUPT_REPLICA,
        DISK_FULL,
        UNKNOWN_NODE,
        CHANGE_REFUSED,
        INTERNAL,
        OFFSET_CONFLICT,
        FEATURE_NOT_ENABLED,
        UNKNOWN_GROUP,
        UNKNOWN_MEMBER,
        MEMBER_FENCED,
        NOT_OWNER,
        GROUP_NOT_EMPTY,
        GROUP_CONFLICT,
        REBALANCING,
        LIMIT_REACHED,
        FORBIDDEN,
        UNAUTHENTICATED,
        PERMISSION_DENIED,
        QUOTA_EXCEEDED,
        INVALID_SESSION,
        HISTORY_CHANGED,
        DELETES_MISSED,
        UNKNOWN_TRANSACTION,
        TRANSACTION_ABORTED,
        TRANSACTION_PENDING,
        INVALID_TRANSACTION_STATE,
        OLD_CONNECTION,
        ARCHIVE_UNAVAILABLE,
        UNKNOWN_QUEUE,
        QUEUE_EXISTS,
        LOCK_LOST,
        TOPIC_LINKED,
        UNKNOWN_LINK,
        LINK_EXISTS,
        SOURCE_UNAVAILABLE
    }

    public Refusal {
        Objects.requireNonNull(reason, "reason");
        Objects.requireNonNull(message, "message");
        metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
    }

    public static Refusal of(Reason reason, String message) {
        return new Refusal(reason, message, Map.of(), -1);
    }

    /** The refusal after an exception, whose details only the log gets. */
    public static Refusal internalError() {
        return of(Reason.INTERNAL, "internal error; the server's log has the details");
    }

    /**
     * Whether the same request may succeed later or at another node, and is safe to send.
     *
     * @param repeatable whether it is harmless if the request is carried out twice
     */
    public boolean retryMayHelp(boolean repeatable) {
        return switch (reason) {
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
            default -> retryAfterMillis >= 0;
        };
    }

    /** Returns a copy with this metadata entry, which replaces any entry with the same key. */
    public Refusal with(String key, String value) {
        TreeMap<String, String> more = new TreeMap<>(metadata);
        more.put(key, value);
        return new Refusal(reason, message, more, retryAfterMillis);
    }

    public Refusal with(String key, long value) {
        return with(key, Long.toString(value));
    }

    /** Returns a copy whose message lacks the leader's address for gRPC. Clients of other protocols must not get that. */
    public Refusal withoutAddress() {
        String address = metadata.get("leader_address");
        return address == null
                ? this
                : new Refusal(reason, message.replace(" at " + address, ""), metadata, retryAfterMillis);
    }

    /** Returns a copy that tells the client to retry after this delay. */
    public Refusal retryAfter(long millis) {
        return new Refusal(reason, message, metadata, millis);
    }
}
