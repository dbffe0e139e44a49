/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import io.quorate.client.internal.net.Failure;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A request failed. {@link #kind()} and {@link #reason()} say why; docs/reference/errors.md lists all reasons.
 * {@link #outcome()} says whether a write may have succeeded nevertheless.
 */
public final class QuorateException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Whether a failed write may be in the log. */
    public enum Outcome {
        /** It surely is not in the log. */
        NOT_APPLIED,
        /** It may be in the log, or still get there. */
        UNKNOWN
    }

    /** The documented reasons. docs/reference/errors.md says what to do about each. */
    public enum Kind {
        NOT_LEADER,
        NO_LEADER,
        LEADERSHIP_LOST,
        FENCED,
        PRODUCER_FENCED,
        OUT_OF_SEQUENCE,
        UNKNOWN_PRODUCER,
        UNKNOWN_TOPIC,
        UNKNOWN_PARTITION,
        TOPIC_EXISTS,
        TOPIC_RECREATED,
        INVALID_ARGUMENT,
        RECORD_TOO_LARGE,
        CORRUPT_BATCH,
        OVERLOADED,
        DISK_FULL,
        TRIMMED,
        BEYOND_TAIL,
        SHUTTING_DOWN,
        REPLICA_FAILED,
        NO_QUORUM,
        NOT_ENOUGH_NODES,
        UNKNOWN_NODE,
        CHANGE_REFUSED,
        DEADLINE_EXCEEDED,
        INTERNAL,
        CORRUPT_REPLICA,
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
        /** The reader has seen records that a recovery or a restore has lost. See {@link QuorateException#nextOffset}. */
        HISTORY_CHANGED,
        /** The client and the nodes disagree about TLS, or about a certificate. The message names the cure. */
        TLS_FAILED,
        /**
         * A reader found lost records: they are damaged on all replicas, and an operator has accepted that. The next
         * {@code poll} continues behind them. Metadata: first_offset, next_offset.
         */
        RECORDS_LOST,
        /** No node could be reached. */
        UNAVAILABLE,
        /** The calling thread was interrupted while it waited. */
        INTERRUPTED,
        /**
         * Compaction has removed tombstones that the reader has not got, so the application may hold deleted keys. It
         * reads the partition again from its start, or goes on from {@link QuorateException#nextOffset}.
         */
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
        SOURCE_UNAVAILABLE,
        /** A reason that this client does not know, from a newer cluster. {@link #reason()} names it. */
        OTHER;

        private static Kind of(String reason) {
            for (Kind kind : values()) {
                if (kind.name().equals(reason)) {
                    return kind;
                }
            }
            return OTHER;
        }
    }

    private final String reason;
    private final boolean retriable;
    private final Outcome outcome;
    private final Map<String, String> metadata;
    private final @Nullable QuorateException lastRefusal;

    public QuorateException(
            String reason, @Nullable String message, boolean retriable, Outcome outcome, @Nullable Throwable cause) {
        this(reason, message, retriable, outcome, cause, Map.of(), null);
    }

    /**
     * Creates an exception with all details that a node may send. A fake client in an application's tests can use this
     * constructor too.
     *
     * @param retriable   see {@link #isTransient()}
     * @param metadata    see {@link #metadata()}
     * @param lastRefusal see {@link #lastRefusal()}; null if there was none
     */
    public QuorateException(
            String reason,
            @Nullable String message,
            boolean retriable,
            Outcome outcome,
            @Nullable Throwable cause,
            Map<String, String> metadata,
            @Nullable QuorateException lastRefusal) {
        super(message, cause);
        this.reason = reason;
        this.retriable = retriable;
        this.outcome = outcome;
        this.metadata = Map.copyOf(metadata);
        this.lastRefusal = lastRefusal;
    }

    /** The name of the reason, for example "UNKNOWN_TOPIC". */
    public String reason() {
        return reason;
    }

    /** The {@link #reason()} as an enum, for a {@code switch}. */
    public Kind kind() {
        return Kind.of(reason);
    }

    /**
     * Details of the reason, by their names in docs/reference/errors.md. Examples: {@code low_watermark} of TRIMMED,
     * {@code limit_bytes} of RECORD_TOO_LARGE, {@code full_nodes} of DISK_FULL.
     */
    public Map<String, String> metadata() {
        return metadata;
    }

    /** A number from {@link #metadata()}; empty if there is none of this name. */
    public OptionalLong number(String name) {
        return Failure.number(metadata, name);
    }

    /** Of TRIMMED: the first offset that is kept. */
    public OptionalLong lowWatermark() {
        return number("low_watermark");
    }

    /** Of BEYOND_TAIL: the offset after the last committed record. */
    public OptionalLong highWatermark() {
        return number("high_watermark");
    }

    /** Of RECORDS_LOST: the first lost offset. */
    public OptionalLong firstOffset() {
        return number("first_offset");
    }

    /**
     * Of OFFSET_CONFLICT: the offset at which the partition ends. Of RECORDS_LOST: the offset behind the loss. Of
     * HISTORY_CHANGED and DELETES_MISSED: the offset to read on from.
     */
    public OptionalLong nextOffset() {
        return number("next_offset");
    }

    /** Of RECORD_TOO_LARGE: the largest batch that the topic accepts. */
    public OptionalLong limitBytes() {
        return number("limit_bytes");
    }

    /** Of RECORD_TOO_LARGE: the size of the refused batch. */
    public OptionalLong sizeBytes() {
        return number("size_bytes");
    }

    /** Of PRODUCER_FENCED: the epoch of the other writer. A successor needs a higher one. */
    public OptionalLong epoch() {
        return number("epoch");
    }

    /** For a write that was not acknowledged in time: the last refusal by the cluster, if it gave a reason. */
    public Optional<QuorateException> lastRefusal() {
        return Optional.ofNullable(lastRefusal);
    }

    /**
     * Whether the application may simply repeat the call: it may succeed later, and surely has changed nothing so far.
     * False if the {@link #outcome()} is UNKNOWN, since a second {@code send} could then append the record twice.
     */
    public boolean isRetriable() {
        return retriable && outcome == Outcome.NOT_APPLIED;
    }

    /** Whether the cause may pass, whatever the outcome. Enough to repeat a call that does no harm if done twice. */
    public boolean isTransient() {
        return retriable;
    }

    public Outcome outcome() {
        return outcome;
    }
}
