/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

/** The exit codes. Scripts rely on them; their comments are the table in docs/reference/cli.md. */
public final class ExitCode {
    /** Done, or stopped as asked. */
    public static final int OK = 0;
    /** Failed: an I/O error, a port in use, a bug, or {@code bench} has lost something. */
    public static final int FAILED = 1;
    /** The command line, the configuration or the input is wrong. */
    public static final int USAGE = 2;
    /** A verb that checks something has found a problem or damage. */
    public static final int UNHEALTHY = 3;
    /** There is no such topic, partition, group, transaction, node, file, context, user, token or rule, or a key has no value. */
    public static final int NOT_FOUND = 4;
    /** Refused because of the state of things, such as a fenced writer or a data directory that is in use. */
    public static final int PRECONDITION = 5;
    /** No node could serve the request in time. The same request may succeed later. */
    public static final int UNAVAILABLE = 6;
    /** TLS failed, the login is not valid, or the user lacks a right. */
    public static final int DENIED = 7;
    /** Interrupted with Ctrl-C. The JVM itself sets this code. */
    public static final int INTERRUPTED = 130;

    private ExitCode() {}

    /**
     * @param reason the name of an {@code io.quorate.v1.ErrorReason} without its prefix, or a reason of the client
     *               library
     */
    public static int ofReason(String reason) {
        return switch (reason) {
            case "INVALID_ARGUMENT" -> USAGE;
            case "UNAUTHENTICATED", "PERMISSION_DENIED", "TLS_FAILED" -> DENIED;
            case "UNKNOWN_TOPIC",
                    "UNKNOWN_PARTITION",
                    "TOPIC_RECREATED",
                    "UNKNOWN_NODE",
                    "UNKNOWN_GROUP",
                    "UNKNOWN_QUEUE",
                    "UNKNOWN_LINK",
                    "UNKNOWN_TRANSACTION" -> NOT_FOUND;
            case "TOPIC_EXISTS",
                    "FENCED",
                    "PRODUCER_FENCED",
                    "OUT_OF_SEQUENCE",
                    "UNKNOWN_PRODUCER",
                    "TRIMMED",
                    "BEYOND_TAIL",
                    "HISTORY_CHANGED",
                    "DELETES_MISSED",
                    "NOT_ENOUGH_NODES",
                    "CHANGE_REFUSED",
                    "OFFSET_CONFLICT",
                    "FEATURE_NOT_ENABLED",
                    "INVALID_SESSION",
                    "UNKNOWN_MEMBER",
                    "MEMBER_FENCED",
                    "NOT_OWNER",
                    "QUEUE_EXISTS",
                    "LINK_EXISTS",
                    "LOCK_LOST",
                    "GROUP_NOT_EMPTY",
                    "GROUP_CONFLICT",
                    "TRANSACTION_ABORTED",
                    "INVALID_TRANSACTION_STATE",
                    "LIMIT_REACHED" -> PRECONDITION;
            case "UNAVAILABLE",
                    "NOT_LEADER",
                    "NO_LEADER",
                    "LEADERSHIP_LOST",
                    "OVERLOADED",
                    "QUOTA_EXCEEDED",
                    "DISK_FULL",
                    "SHUTTING_DOWN",
                    "REPLICA_FAILED",
                    "NO_QUORUM",
                    "REBALANCING",
                    "TRANSACTION_PENDING",
                    "OLD_CONNECTION",
                    "ARCHIVE_UNAVAILABLE",
                    "TOPIC_LINKED",
                    "SOURCE_UNAVAILABLE",
                    "DEADLINE_EXCEEDED" -> UNAVAILABLE;
            default -> FAILED;
        };
    }
}
