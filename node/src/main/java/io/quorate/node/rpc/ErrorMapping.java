/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Turns refusals into gRPC statuses. A status has a code, an ErrorInfo with the reason, and a RetryInfo if a retry can
 * help (docs/errors.md).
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

    private ErrorMapping() {}

    public static StatusRuntimeException toStatus(Refusal refusal) {
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(codeOf(refusal.reason()).value())
                .setMessage(cut(refusal.message(), MAX_MESSAGE_BYTES))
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
        return StatusProto.toStatusRuntimeException(status.build());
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
            bytes += character >= ' ' && character < 0x7f ? 1 : 12;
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
        toStatus(Refusal.of(Reason.NO_LEADER, "").with("generation", 0).retryAfter(0));
    }

    public static Status.Code codeOf(Reason reason) {
        return switch (reason) {
            case NOT_LEADER, FENCED, PRODUCER_FENCED, UNKNOWN_PRODUCER, NOT_ENOUGH_NODES, CHANGE_REFUSED, FEATURE_NOT_ENABLED, UNKNOWN_MEMBER, MEMBER_FENCED, NOT_OWNER, GROUP_NOT_EMPTY, GROUP_CONFLICT ->
                Status.Code.FAILED_PRECONDITION;
            case NO_LEADER, LEADERSHIP_LOST, SHUTTING_DOWN, REPLICA_FAILED, NO_QUORUM -> Status.Code.UNAVAILABLE;
            case OUT_OF_SEQUENCE, OFFSET_CONFLICT, REBALANCING -> Status.Code.ABORTED;
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION, TOPIC_RECREATED, UNKNOWN_NODE, UNKNOWN_GROUP -> Status.Code.NOT_FOUND;
            case TOPIC_EXISTS -> Status.Code.ALREADY_EXISTS;
            case INVALID_ARGUMENT, RECORD_TOO_LARGE, CORRUPT_BATCH -> Status.Code.INVALID_ARGUMENT;
            case OVERLOADED, DISK_FULL, LIMIT_REACHED -> Status.Code.RESOURCE_EXHAUSTED;
            case TRIMMED, BEYOND_TAIL -> Status.Code.OUT_OF_RANGE;
            case CORRUPT_REPLICA -> Status.Code.DATA_LOSS;
            case FORBIDDEN -> Status.Code.PERMISSION_DENIED;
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
}
