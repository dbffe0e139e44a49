/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.cli.token.LoginFailure;
import io.quorate.client.QuorateException;
import io.quorate.logstore.StorageException;
import io.quorate.node.text.ShellWords;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The error of a command. It is printed as {@code error[REASON]: message} and {@code hint: ...}. */
public final class CliException extends RuntimeException {
    public static final String NO_NODE_HINT =
            "is the cluster running? Check its address: --bootstrap or a context names"
                    + " it, and quorate dev starts one here. A port-forward ends with its pod";

    private static final long serialVersionUID = 1L;

    /** These reasons say that no node has served the request, but not why. */
    private static final Set<String> OUTAGES = Set.of(
            "UNAVAILABLE",
            "DEADLINE_EXCEEDED",
            "NO_LEADER",
            "NO_QUORUM",
            "LEADERSHIP_LOST",
            "REPLICA_FAILED",
            "SHUTTING_DOWN",
            "NOT_LEADER");

    private final int exitCode;
    private final String reason;
    private final String hint;

    /** @param hint what the user can do; empty if there is no advice */
    public CliException(int exitCode, String reason, @Nullable String message, String hint, @Nullable Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
        this.reason = reason;
        this.hint = hint;
    }

    public static CliException usage(@Nullable String message, String hint) {
        return new CliException(ExitCode.USAGE, "USAGE", message, hint, null);
    }

    public static CliException failed(String reason, String message, String hint) {
        return new CliException(ExitCode.FAILED, reason, message, hint, null);
    }

    public static CliException notFound(String reason, String message, String hint) {
        return new CliException(ExitCode.NOT_FOUND, reason, message, hint, null);
    }

    public static CliException unavailable(String reason, String message, String hint) {
        return new CliException(ExitCode.UNAVAILABLE, reason, message, hint, null);
    }

    public static CliException precondition(String reason, String message, String hint) {
        return new CliException(ExitCode.PRECONDITION, reason, message, hint, null);
    }

    public static CliException ofDataDirectory(StorageException e, String hint) {
        return new CliException(ExitCode.PRECONDITION, "DATA_DIRECTORY", e.getMessage(), hint, e);
    }

    public static CliException of(LoginFailure e) {
        String reason = e.isPassing() ? "UNAVAILABLE" : "UNAUTHENTICATED";
        return new CliException(ExitCode.ofReason(reason), reason, e.getMessage(), e.hint(), e);
    }

    /** An error of the client library. */
    public static CliException of(QuorateException e) {
        return of(e, "");
    }

    /** @param place the part of the user's input that caused it; empty if unknown */
    public static CliException of(QuorateException e, String place) {
        String message = e.getMessage() == null ? "no further details" : e.getMessage();
        return new CliException(
                ExitCode.ofReason(e.reason()),
                e.reason(),
                place.isEmpty() ? message : place + ": " + message,
                hintFor(e),
                e);
    }

    /** A readable message: that of a file system error is often only a path. */
    public static String describe(IOException e) {
        if (e instanceof AccessDeniedException denied) {
            return "permission denied: " + denied.getFile();
        }
        if (e instanceof NoSuchFileException missing) {
            return "there is no " + missing.getFile();
        }
        return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    }

    /** The same error, with further advice behind its hint. */
    public CliException withAdvice(String advice) {
        return new CliException(
                exitCode, reason, getMessage(), hint.isEmpty() ? advice : hint + "\n" + advice, getCause());
    }

    public int exitCode() {
        return exitCode;
    }

    /** Whether a node is up, but refuses the TLS settings, the login or the pace of this command. */
    public boolean isAboutCaller() {
        return exitCode == ExitCode.DENIED || reason.equals("QUOTA_EXCEEDED");
    }

    public String reason() {
        return reason;
    }

    public String hint() {
        return hint;
    }

    private static String hintFor(QuorateException e) {
        // After a timeout, the last refusal by the cluster explains more than the timeout.
        String reason = e.lastRefusal().map(QuorateException::reason).orElse(e.reason());
        if (reason.equals("HISTORY_CHANGED") && e.metadata().containsKey("topic")) {
            String partition = e.metadata().get("topic") + "/" + e.metadata().get("partition");
            long offset = e.nextOffset().orElse(0);
            return "the records that were printed from offset " + offset + " on may be lost; quorate read "
                    + ShellWords.name(partition, "--from " + offset)
                    + " reads on from there, and quorate group reset moves a group there, which then"
                    + " reads the records from there on again";
        }
        if (reason.equals("DELETES_MISSED") && e.metadata().containsKey("topic")) {
            String partition = e.metadata().get("topic") + "/" + e.metadata().get("partition");
            return "quorate read "
                    + ShellWords.name(partition, "--from " + e.nextOffset().orElse(0))
                    + " reads on without them; a read that ends within the topic's delete.retention.ms misses none";
        }
        if (reason.equals("TRANSACTION_PENDING")
                && e.lastRefusal().orElse(e).metadata().containsKey("group")) {
            return "quorate explain --group NAME names the transaction, which its producer or its time-out ends; if you"
                    + " cannot wait, quorate transaction abort ID discards its records in all partitions, for good";
        }
        if (e.lastRefusal().orElse(e).metadata().containsKey("stored_bytes")) {
            return "quorate topic list shows the size of each topic; appends resume when the namespace has room";
        }
        if (!OUTAGES.contains(reason)) {
            return hintFor(reason);
        }
        if (e.metadata().containsKey("unreachable_addresses")) {
            return "add --forward to use only the bootstrap address; or make "
                    + e.metadata().get("unreachable_addresses")
                    + " reachable from here, or change client.advertise on those nodes";
        }
        if (e.metadata().containsKey("full_disks")) {
            return hintFor("DISK_FULL");
        }
        boolean noneAnswers = (reason.equals("UNAVAILABLE") || reason.equals("DEADLINE_EXCEEDED"))
                && e.number("answering_nodes").orElse(0) == 0;
        return noneAnswers ? NO_NODE_HINT : "quorate cluster status shows which nodes are missing";
    }

    private static String hintFor(String reason) {
        return switch (reason) {
            case "INVALID_SESSION" -> "delete the file of --session to start a new session";
            case "TOPIC_RECREATED" ->
                "run the command again for the topic that has the name now; its offsets begin anew";
            case "UNKNOWN_TOPIC" -> "quorate topic list shows the topics, quorate topic create NAME makes one";
            case "UNKNOWN_PARTITION" -> "quorate topic describe NAME shows the partitions";
            case "TOPIC_EXISTS" -> "quorate topic describe NAME shows it, quorate topic alter NAME changes it";
            case "UNKNOWN_GROUP" -> "quorate group list shows the groups";
            case "UNKNOWN_QUEUE" -> "quorate queue list shows the queues and their topics";
            case "UNKNOWN_LINK" -> "quorate link list shows the links";
            case "LINK_EXISTS" -> "quorate link describe NAME shows it";
            case "TOPIC_LINKED" -> "a link copies the topic, or has fenced it; quorate link list shows the links";
            case "GROUP_NOT_EMPTY" -> "stop the members first; quorate group describe NAME shows them";
            case "GROUP_CONFLICT", "MEMBER_FENCED", "NOT_OWNER", "UNKNOWN_MEMBER" ->
                "quorate group describe NAME shows the members and their partitions";
            case "TRANSACTION_PENDING" ->
                "try again; quorate cluster status shows whether a partition of the transaction has no leader";
            case "FEATURE_NOT_ENABLED" -> "quorate node list shows the release of each node";
            case "TRIMMED" -> "read from start";
            case "BEYOND_TAIL" -> "quorate cluster status shows where each partition ends; --from end begins there";
            case "RECORD_TOO_LARGE" ->
                "split the record, or raise the topic's limit: quorate topic alter NAME --max-batch-bytes SIZE;"
                        + " nodes that set limits.max_batch_bytes take no more than that";
            case "NOT_ENOUGH_NODES" -> "add a node, or choose a smaller --replicas";
            case "TLS_FAILED" ->
                "--ca-file FILE names the cluster's authority; quorate context list shows saved settings";
            case "UNAUTHENTICATED" ->
                "log in with --user and --password-file, with --token-file, or with --cert-file and --key-file;"
                        + " quorate login uses single sign-on";
            case "PERMISSION_DENIED" -> "quorate security status shows your user, quorate acl list its rights";
            case "QUOTA_EXCEEDED" -> "try again slower; quorate quota list shows the limits";
            case "OVERLOADED" -> "try again, or slower";
            case "DISK_FULL" ->
                "quorate cluster status shows which disks are full or have no free inode; appends resume when there is room";
            case "ARCHIVE_UNAVAILABLE" ->
                "quorate cluster status shows the state of the archive; newer records can be read";
            case "INTERNAL" -> "the server's log has the details";
            default -> "";
        };
    }
}
