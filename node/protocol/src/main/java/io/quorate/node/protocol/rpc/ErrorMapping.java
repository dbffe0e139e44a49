/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.v1.LaneEnd;
import io.quorate.v1.LaneRefusal;
import io.quorate.v1.RefusalDetail;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Turns refusals into gRPC statuses, and back. A status has a code, an ErrorInfo with the reason, and a RetryInfo if the
 * node suggests a delay. Plain trailers repeat these for clients without the google.rpc types
 * (docs/reference/errors.md).
 */
public final class ErrorMapping {
    /** Domain of every ErrorInfo. */
    public static final String DOMAIN = "quorate";

    /**
     * Limits a refusal's text, which may quote long values from the request. The text travels twice in HTTP/2 headers.
     * If the headers exceed 8 KiB, the client closes the connection with all its calls.
     */
    private static final int MAX_MESSAGE_BYTES = 1_500;

    private static final int MAX_METADATA_BYTES = 300;

    private static final Metadata.Key<String> REASON = trailer("reason");
    private static final Metadata.Key<String> RETRYABLE = trailer("retryable");
    private static final Metadata.Key<String> RETRY_MILLIS = trailer("retry_ms");
    private static final Metadata.Key<String> LEADER = trailer("leader");

    private ErrorMapping() {}

    /** The status for a request that may do harm if it is carried out twice. */
    public static StatusRuntimeException toStatus(Refusal refusal) {
        return withRetryable(refusal, refusal.retryMayHelp(false));
    }

    /** @param request the refused message, which decides whether an unknown outcome is retryable */
    public static StatusRuntimeException toStatus(Refusal refusal, Object request) {
        return withRetryable(refusal, refusal.retryMayHelp(Retries.isRepeatable(request)));
    }

    /** The status for a caller that has decided itself whether a retry is safe and may help. */
    public static StatusRuntimeException withRetryable(Refusal refusal, boolean retryable) {
        Metadata trailers = new Metadata();
        trailers.put(REASON, refusal.reason().name());
        trailers.put(RETRYABLE, Boolean.toString(retryable));
        if (retryable && refusal.retryAfterMillis() >= 0) {
            trailers.put(RETRY_MILLIS, Long.toString(refusal.retryAfterMillis()));
        }
        metadata(refusal).forEach((key, value) -> {
            trailers.put(trailer(key), percentEncoded(value));
            if (key.equals("leader_address")) {
                trailers.put(LEADER, percentEncoded(value));
            }
        });
        return StatusProto.toStatusRuntimeException(details(refusal), trailers);
    }

    /**
     * The status for a stream that is ended while writes may be under way. It has no reason, because a reason would
     * promise that they were not applied. Clients treat it like a broken connection.
     */
    public static StatusRuntimeException brokenOff(Refusal cause) {
        return Status.UNAVAILABLE
                .withDescription(cut(cause.message(), MAX_MESSAGE_BYTES))
                .asRuntimeException(new Metadata());
    }

    /** The refusal as a message, which ends one lane instead of its whole stream. */
    public static LaneEnd toLaneEnd(Refusal refusal, boolean retryable) {
        LaneRefusal.Builder message = LaneRefusal.newBuilder()
                .setReason(refusal.reason().name())
                .setMessage(cut(refusal.message(), MAX_MESSAGE_BYTES))
                .setRetryable(retryable)
                .setCode(codeOf(refusal.reason()).value());
        metadata(refusal)
                .forEach((key, value) -> message.addMetadata(
                        RefusalDetail.newBuilder().setKey(key).setValue(value)));
        if (refusal.retryAfterMillis() >= 0) {
            message.setRetryAfterMs(refusal.retryAfterMillis());
        }
        return LaneEnd.newBuilder().setRefusal(message).build();
    }

    /** The refusal in a status. Empty if the status has no reason, or one that this release does not know. */
    public static Optional<Refusal> refusalOf(Status status, @Nullable Metadata trailers) {
        try {
            com.google.rpc.Status details = StatusProto.fromStatusAndTrailers(status, trailers);
            ErrorInfo info = ErrorInfo.getDefaultInstance();
            long retryAfterMillis = -1;
            for (Any detail : details.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    info = detail.unpack(ErrorInfo.class);
                } else if (detail.is(RetryInfo.class)) {
                    retryAfterMillis = toMillis(detail.unpack(RetryInfo.class).getRetryDelay());
                }
            }
            if (!info.getDomain().equals(DOMAIN)) {
                return Optional.empty();
            }
            Reason reason = Reason.valueOf(info.getReason());
            return Optional.of(new Refusal(
                    reason, withoutTag(details.getMessage(), reason), info.getMetadataMap(), retryAfterMillis));
        } catch (InvalidProtocolBufferException | IllegalArgumentException notOurs) {
            return Optional.empty();
        }
    }

    /** Ends the text of a status, for tools that show nothing else. */
    private static String tag(Reason reason) {
        return " [" + reason + "]";
    }

    private static String withoutTag(String text, Reason reason) {
        String tag = tag(reason);
        return text.endsWith(tag) ? text.substring(0, text.length() - tag.length()) : text;
    }

    /** Some proxies drop headers with underscores in their names. */
    private static Metadata.Key<String> trailer(String key) {
        return Metadata.Key.of("quorate-" + key.replace('_', '-'), Metadata.ASCII_STRING_MARSHALLER);
    }

    /** Escapes the percent sign and all bytes except printable ASCII. HTTP/2 also forbids a space at either end. */
    static String percentEncoded(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        StringBuilder encoded = new StringBuilder();
        for (int i = 0; i < bytes.length; i++) {
            boolean outerSpace = bytes[i] == ' ' && (i == 0 || i == bytes.length - 1);
            if (needsNoEscape(bytes[i]) && !outerSpace) {
                encoded.append((char) bytes[i]);
            } else {
                encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(bytes[i]));
            }
        }
        return encoded.toString();
    }

    /** gRPC escapes the tilde too. */
    private static boolean needsNoEscape(int character) {
        return character >= ' ' && character < '~' && character != '%';
    }

    private static com.google.rpc.Status details(Refusal refusal) {
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(codeOf(refusal.reason()).value())
                .setMessage(cut(refusal.message(), MAX_MESSAGE_BYTES) + tag(refusal.reason()))
                .addDetails(Any.pack(ErrorInfo.newBuilder()
                        .setReason(refusal.reason().name())
                        .setDomain(DOMAIN)
                        .putAllMetadata(metadata(refusal))
                        .build()));
        if (refusal.retryAfterMillis() >= 0) {
            status.addDetails(Any.pack(RetryInfo.newBuilder()
                    .setRetryDelay(toDuration(refusal.retryAfterMillis()))
                    .build()));
        }
        return status.build();
    }

    private static Map<String, String> metadata(Refusal refusal) {
        Map<String, String> metadata = new TreeMap<>();
        refusal.metadata().forEach((key, value) -> metadata.put(key, cut(value, MAX_METADATA_BYTES)));
        return metadata;
    }

    /** @param maxBytes limit after percent-encoding, in which one character takes up to 12 bytes */
    private static String cut(String text, int maxBytes) {
        int bytes = 0;
        for (int at = 0; at < text.length(); at += Character.charCount(text.codePointAt(at))) {
            int character = text.codePointAt(at);
            bytes += needsNoEscape(character) ? 1 : 12;
            if (bytes > maxBytes) {
                return text.substring(0, at) + "…";
            }
        }
        return text;
    }

    /**
     * Loads the classes that the first refusal needs, which takes about 100 ms. Otherwise the event loop would usually
     * do that during a change of leader. Call it early, on another thread.
     */
    public static void prepare() {
        Refusal refusal = Refusal.of(Reason.NO_LEADER, "").with("generation", 0).retryAfter(0);
        toStatus(refusal);
        toLaneEnd(refusal, true);
    }

    public static Status.Code codeOf(Reason reason) {
        return switch (reason) {
            case NOT_LEADER,
                    FENCED,
                    PRODUCER_FENCED,
                    UNKNOWN_PRODUCER,
                    NOT_ENOUGH_NODES,
                    CHANGE_REFUSED,
                    FEATURE_NOT_ENABLED,
                    INVALID_SESSION,
                    HISTORY_CHANGED,
                    DELETES_MISSED,
                    INVALID_TRANSACTION_STATE,
                    UNKNOWN_MEMBER,
                    MEMBER_FENCED,
                    NOT_OWNER,
                    LOCK_LOST,
                    GROUP_NOT_EMPTY,
                    GROUP_CONFLICT -> Status.Code.FAILED_PRECONDITION;
            case NO_LEADER,
                    LEADERSHIP_LOST,
                    SHUTTING_DOWN,
                    REPLICA_FAILED,
                    NO_QUORUM,
                    TRANSACTION_PENDING,
                    OLD_CONNECTION,
                    ARCHIVE_UNAVAILABLE,
                    TOPIC_LINKED,
                    SOURCE_UNAVAILABLE -> Status.Code.UNAVAILABLE;
            case OUT_OF_SEQUENCE, OFFSET_CONFLICT, REBALANCING, TRANSACTION_ABORTED -> Status.Code.ABORTED;
            case UNKNOWN_TOPIC,
                    UNKNOWN_PARTITION,
                    TOPIC_RECREATED,
                    UNKNOWN_NODE,
                    UNKNOWN_GROUP,
                    UNKNOWN_QUEUE,
                    UNKNOWN_LINK,
                    UNKNOWN_TRANSACTION -> Status.Code.NOT_FOUND;
            case TOPIC_EXISTS, QUEUE_EXISTS, LINK_EXISTS -> Status.Code.ALREADY_EXISTS;
            case INVALID_ARGUMENT, RECORD_TOO_LARGE, CORRUPT_BATCH -> Status.Code.INVALID_ARGUMENT;
            case OVERLOADED, DISK_FULL, LIMIT_REACHED, QUOTA_EXCEEDED -> Status.Code.RESOURCE_EXHAUSTED;
            case TRIMMED, BEYOND_TAIL -> Status.Code.OUT_OF_RANGE;
            case CORRUPT_REPLICA -> Status.Code.DATA_LOSS;
            case UNAUTHENTICATED -> Status.Code.UNAUTHENTICATED;
            case FORBIDDEN, PERMISSION_DENIED -> Status.Code.PERMISSION_DENIED;
            case INTERNAL -> Status.Code.INTERNAL;
        };
    }

    private static Duration toDuration(long millis) {
        long seconds = TimeUnit.MILLISECONDS.toSeconds(millis);
        long rest = millis - TimeUnit.SECONDS.toMillis(seconds);
        return Duration.newBuilder()
                .setSeconds(seconds)
                .setNanos((int) TimeUnit.MILLISECONDS.toNanos(rest))
                .build();
    }

    private static long toMillis(Duration duration) {
        return TimeUnit.SECONDS.toMillis(duration.getSeconds()) + TimeUnit.NANOSECONDS.toMillis(duration.getNanos());
    }
}
