/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.protobuf.StatusProto;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.v1.LaneEnd;
import io.quorate.v1.LaneRefusal;
import io.quorate.v1.RefusalDetail;
import io.quorate.wire.Forwarding;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Why a call failed: the server's refusal (docs/reference/errors.md), or a failure to reach it.
 *
 * @param reason          a documented reason; UNAVAILABLE, DEADLINE_EXCEEDED or INTERNAL if the server gave none
 * @param fromServer      whether a node decided this; otherwise the network, the process or gRPC failed
 * @param neverSent       whether no connection could be made, so that no node has the request
 * @param metadata        as documented with the reason
 * @param retryAfterNanos the pause that the server asked for; 0: none
 */
public record Failure(
        String reason,
        String message,
        boolean fromServer,
        boolean neverSent,
        Map<String, String> metadata,
        long retryAfterNanos) {
    /** This key is in the metadata if the node does not have the method. */
    public static final String UNIMPLEMENTED = "unimplemented";

    /** This key is in the metadata of a record that fails only because its producer is closed, or has stopped at another one. */
    public static final String PRODUCER_STOPPED = "producer_stopped";

    private static final String DOMAIN = "quorate";
    private static final long LONGEST_PAUSE_SECONDS = 60;
    private static final Metadata.Key<com.google.rpc.Status> DETAILS = Metadata.Key.of(
            "grpc-status-details-bin", ProtoUtils.metadataMarshaller(com.google.rpc.Status.getDefaultInstance()));

    /** The same request may succeed later. */
    private static final Set<String> RETRIABLE = Set.of(
            "NOT_LEADER",
            "NO_LEADER",
            "LEADERSHIP_LOST",
            "FENCED",
            "OVERLOADED",
            "QUOTA_EXCEEDED",
            TlsFailures.REASON,
            "DISK_FULL",
            "SHUTTING_DOWN",
            "REPLICA_FAILED",
            "NO_QUORUM",
            "DEADLINE_EXCEEDED",
            "UNAVAILABLE",
            "CORRUPT_REPLICA",
            "TRANSACTION_PENDING",
            "OLD_CONNECTION",
            "ARCHIVE_UNAVAILABLE",
            "TOPIC_LINKED",
            "INTERNAL");

    /** The server refuses with these reasons before it does anything. */
    private static final Set<String> SURELY_REFUSED = Set.of(
            "NOT_LEADER",
            "NO_LEADER",
            "FENCED",
            "PRODUCER_FENCED",
            "OUT_OF_SEQUENCE",
            "UNKNOWN_PRODUCER",
            "UNKNOWN_TOPIC",
            "UNKNOWN_PARTITION",
            "TOPIC_RECREATED",
            "TOPIC_EXISTS",
            "INVALID_ARGUMENT",
            "RECORD_TOO_LARGE",
            "CORRUPT_BATCH",
            "OVERLOADED",
            "DISK_FULL",
            "TRIMMED",
            "BEYOND_TAIL",
            "SHUTTING_DOWN",
            "REPLICA_FAILED",
            "NO_QUORUM",
            "NOT_ENOUGH_NODES",
            "UNKNOWN_NODE",
            "CHANGE_REFUSED",
            "OFFSET_CONFLICT",
            "FEATURE_NOT_ENABLED",
            "UNKNOWN_GROUP",
            "UNKNOWN_MEMBER",
            "MEMBER_FENCED",
            "NOT_OWNER",
            "GROUP_NOT_EMPTY",
            "GROUP_CONFLICT",
            "REBALANCING",
            "LIMIT_REACHED",
            "UNAUTHENTICATED",
            "PERMISSION_DENIED",
            "QUOTA_EXCEEDED",
            "INVALID_SESSION",
            "HISTORY_CHANGED",
            "DELETES_MISSED",
            "UNKNOWN_QUEUE",
            "QUEUE_EXISTS",
            "LOCK_LOST",
            "UNKNOWN_TRANSACTION",
            "TRANSACTION_ABORTED",
            "TRANSACTION_PENDING",
            "INVALID_TRANSACTION_STATE",
            "OLD_CONNECTION",
            "ARCHIVE_UNAVAILABLE",
            "TOPIC_LINKED",
            "UNKNOWN_LINK",
            "LINK_EXISTS",
            "SOURCE_UNAVAILABLE",
            "FORBIDDEN");

    public static Failure local(String reason, String message) {
        return new Failure(reason, message, false, false, Map.of(), 0);
    }

    public static Failure of(Status status, @Nullable Metadata trailers) {
        com.google.rpc.Status details = detailsOf(trailers);
        ErrorInfo info = null;
        long retryAfterNanos = 0;
        try {
            for (Any detail : details.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    info = detail.unpack(ErrorInfo.class);
                } else if (detail.is(RetryInfo.class)) {
                    com.google.protobuf.Duration delay =
                            detail.unpack(RetryInfo.class).getRetryDelay();
                    long seconds = Math.max(0, Math.min(LONGEST_PAUSE_SECONDS, delay.getSeconds()));
                    retryAfterNanos = seconds * 1_000_000_000L + Math.max(0, delay.getNanos());
                }
            }
        } catch (InvalidProtocolBufferException e) {
            return local("INTERNAL", "the server's error details are malformed: " + e.getMessage());
        }
        if (info != null && info.getDomain().equals(DOMAIN)) {
            return new Failure(
                    info.getReason(),
                    withoutReason(details.getMessage(), info.getReason()),
                    true,
                    false,
                    info.getMetadataMap(),
                    retryAfterNanos);
        }
        Map<String, String> metadata =
                status.getCode() == Status.Code.UNIMPLEMENTED ? Map.of(UNIMPLEMENTED, "true") : Map.of();
        boolean neverSent = isNeverSent(status) || (trailers != null && trailers.containsKey(Forwarding.NOT_SENT));
        return TlsFailures.in(status)
                .orElseGet(
                        () -> new Failure(reasonOf(status.getCode()), describe(status), false, neverSent, metadata, 0));
    }

    /** The refusal of one lane of a stream. */
    public static Failure of(LaneRefusal refusal) {
        Map<String, String> metadata = new HashMap<>();
        refusal.getMetadataList().forEach(detail -> metadata.put(detail.getKey(), detail.getValue()));
        long millis = Math.max(0, Math.min(LONGEST_PAUSE_SECONDS * 1_000, refusal.getRetryAfterMs()));
        return new Failure(refusal.getReason(), refusal.getMessage(), true, false, metadata, millis * 1_000_000);
    }

    /** Reads the details directly: StatusProto throws if a proxy has changed the status beside them. */
    private static com.google.rpc.Status detailsOf(@Nullable Metadata trailers) {
        try {
            com.google.rpc.Status details = trailers == null ? null : trailers.get(DETAILS);
            return details == null ? com.google.rpc.Status.getDefaultInstance() : details;
        } catch (IllegalArgumentException notOurs) {
            return com.google.rpc.Status.getDefaultInstance();
        }
    }

    /**
     * Loads and initialises the classes that are needed to read a refusal or a broken connection. That takes some 100 ms
     * in a new process, and the first failure usually comes during a change of leader. Call it early, and not on the loop.
     */
    public static void prepare() {
        com.google.rpc.Status refusal = com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.UNAVAILABLE.value())
                .addDetails(Any.pack(ErrorInfo.newBuilder()
                        .setDomain(DOMAIN)
                        .putMetadata("generation", "0")
                        .build()))
                .addDetails(Any.pack(RetryInfo.getDefaultInstance()))
                .build();
        StatusRuntimeException received = StatusProto.toStatusRuntimeException(refusal);
        of(received.getStatus(), received.getTrailers());
        of(Status.UNAVAILABLE.withCause(new IOException("broken")), null);
        of(LaneEnd.newBuilder()
                .setRefusal(LaneRefusal.newBuilder().addMetadata(RefusalDetail.getDefaultInstance()))
                .build()
                .getRefusal());
    }

    /** A refusal that the client decides itself, with the reason that a node would give. */
    public static Failure refusal(String reason, String message) {
        return new Failure(reason, message, true, false, Map.of(), 0);
    }

    /** Nodes end their text with the reason, for tools that show nothing else. */
    private static String withoutReason(String text, String reason) {
        String suffix = " [" + reason + "]";
        return text.endsWith(suffix) ? text.substring(0, text.length() - suffix.length()) : text;
    }

    private static boolean isNeverSent(Status status) {
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
                return true;
            }
        }
        return false;
    }

    private static String reasonOf(Status.Code code) {
        return switch (code) {
            case UNAVAILABLE, CANCELLED, ABORTED, UNKNOWN -> "UNAVAILABLE";
            case DEADLINE_EXCEEDED -> "DEADLINE_EXCEEDED";
            case RESOURCE_EXHAUSTED -> "OVERLOADED";
            case UNIMPLEMENTED, INVALID_ARGUMENT -> "INVALID_ARGUMENT";
            case UNAUTHENTICATED, PERMISSION_DENIED -> code.name();
            default -> "INTERNAL";
        };
    }

    /** The description and its causes: gRPC itself only says "io exception". */
    private static String describe(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            // gRPC's own text lists the states of its channel.
            return "no answer in time";
        }
        StringBuilder text = new StringBuilder();
        text.append(status.getDescription() == null ? status.getCode().name() : status.getDescription());
        Throwable cause = status.getCause();
        for (int depth = 0; cause != null && depth < 4; depth++) {
            String message = cause.getMessage();
            if (message != null && text.indexOf(message) < 0) {
                text.append(": ").append(message);
            }
            cause = cause.getCause();
        }
        return text.toString().replaceAll("\\s+", " ").strip();
    }

    public boolean is(String name) {
        return reason.equals(name);
    }

    /** Whether the node that answered believes that the topic or partition has gone, or has another group id. */
    public boolean isGone() {
        // The client has its group ids from the nodes, so only a restore makes one invalid.
        boolean isLost = is("INVALID_ARGUMENT") && text("field").equals(Optional.of("group_id"));
        return is("UNKNOWN_TOPIC") || is("UNKNOWN_PARTITION") || is("TOPIC_RECREATED") || isLost;
    }

    /** Whether a node refused the batch itself, and will never accept it unchanged. */
    public boolean isRefusalOfBatch() {
        return fromServer
                && switch (reason) {
                    case "PRODUCER_FENCED",
                            "OUT_OF_SEQUENCE",
                            "INVALID_ARGUMENT",
                            "RECORD_TOO_LARGE",
                            "OFFSET_CONFLICT",
                            "FEATURE_NOT_ENABLED",
                            "CORRUPT_BATCH" -> true;
                    default -> false;
                };
    }

    /** Whether the login is not valid, or the user lacks a right. */
    public boolean isDenial() {
        return is("UNAUTHENTICATED") || is("PERMISSION_DENIED");
    }

    /** Whether the node is the right one, but cannot take more now. */
    public boolean isBackPressure() {
        return is("OVERLOADED") || is("DISK_FULL") || is("QUOTA_EXCEEDED");
    }

    /** Whether every other node would refuse too, so that only waiting helps. */
    public boolean isSameEverywhere() {
        return is("ARCHIVE_UNAVAILABLE") || is("TOPIC_LINKED");
    }

    /** Whether the node could not be reached. */
    public boolean isTransport() {
        return !fromServer && (is("UNAVAILABLE") || is("DEADLINE_EXCEEDED") || is(TlsFailures.REASON));
    }

    public boolean isRetriable() {
        return RETRIABLE.contains(reason);
    }

    /** Whether the request surely changed nothing: the server says so, or was never reached. */
    public boolean isSureRefusal() {
        return neverSent || fromServer && SURELY_REFUSED.contains(reason);
    }

    public OptionalLong number(String key) {
        return number(metadata, key);
    }

    public static OptionalLong number(Map<String, String> metadata, String key) {
        String text = metadata.get(key);
        try {
            return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    public Optional<String> text(String key) {
        return Optional.ofNullable(metadata.get(key)).filter(text -> !text.isEmpty());
    }

    public QuorateException toException(String what, Outcome outcome) {
        // After a failed handshake the client tries other nodes. An application that hears of it need not try again.
        return toException(what + ": " + message, isRetriable() && !is(TlsFailures.REASON), outcome);
    }

    /** With a text and a verdict on retries that differ from the node's. */
    public QuorateException toException(String text, boolean retriable, Outcome outcome) {
        return new QuorateException(reason, text, retriable, outcome, null, metadata, null);
    }

    @Override
    public String toString() {
        return reason + " (" + message + ")";
    }
}
