/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.replication.group.GroupName;
import io.quorate.v1.ReceiveRequest;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The limits of the workers' requests, and their refusals. */
public final class WorkLimits {
    static final int MAX_RECORDS = 1_000;
    static final int MAX_BYTES = 1 << 20;
    static final int MAX_WAIT_MILLIS = 20_000;
    static final int MAX_RECEIPTS = 2_000;
    static final long MAX_DELAY_MILLIS = TimeUnit.DAYS.toMillis(30);
    static final int MAX_CAUSE_LENGTH = 1_000;

    /** Unanswered calls of Receive on one node. */
    static final int MAX_CALLS = 4_000;

    /** A lock or a settlement takes about this much of the log. It counts against the worker's quota of writes. */
    public static final int COMMAND_BYTES = 32;

    private static final long RETRY_MILLIS = 1_000;

    private WorkLimits() {}

    static Optional<Refusal> check(ReceiveRequest request) {
        return atMost("max_records", Integer.toUnsignedLong(request.getMaxRecords()), MAX_RECORDS)
                .or(() -> atMost("max_bytes", Integer.toUnsignedLong(request.getMaxBytes()), MAX_BYTES))
                .or(() -> atMost("wait_ms", Integer.toUnsignedLong(request.getWaitMs()), MAX_WAIT_MILLIS));
    }

    static Optional<Refusal> atMost(String field, long unsigned, long limit) {
        return Long.compareUnsigned(unsigned, limit) <= 0
                ? Optional.empty()
                : Optional.of(invalid(field, "at most " + limit + ", was " + Long.toUnsignedString(unsigned)));
    }

    static Refusal invalid(String field, String message) {
        return Refusal.of(Reason.INVALID_ARGUMENT, field + ": " + message).with("field", field);
    }

    static Refusal noTurn() {
        return Refusal.of(
                        Reason.OVERLOADED,
                        "the call has waited too long for the user's quota of reads, or for memory"
                                + " (limits.max_unread_bytes); send again")
                .retryAfter(RETRY_MILLIS);
    }

    static Refusal noAnswer() {
        return Refusal.of(
                        Reason.LEADERSHIP_LOST,
                        "the leaders of the queue's partitions have not answered in time; send again")
                .retryAfter(0);
    }

    /** Always worth a retry, whatever the cause: the trouble of one partition must not end the workers of the others. */
    static Refusal partlyServed(GroupName partition, Refusal cause) {
        return Refusal.of(
                        Reason.NO_LEADER,
                        "no record was found, but " + partition.label() + " may have some: " + cause.message())
                .retryAfter(0);
    }

    static Refusal tooManyCalls() {
        return Refusal.of(
                        Reason.OVERLOADED,
                        MAX_CALLS + " workers wait for records on this node, which is its limit; use another node,"
                                + " or fewer calls with more records each")
                .retryAfter(RETRY_MILLIS);
    }
}
