/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.queue;

import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.queue.Job.Outcome;
import io.quorate.v1.Settlements;
import java.util.List;
import java.util.OptionalLong;

/** The outcome of a job, with its details. Jobs with equal verdicts can share a call. */
record Verdict(Outcome outcome, String cause, OptionalLong delayMillis) {
    static final Verdict ACCEPT = new Verdict(Outcome.ACCEPTED, "");
    static final Verdict FAILED = new Verdict(Outcome.RELEASED, "the handler has failed");
    static final Verdict HAND_BACK = new Verdict(Outcome.HANDED_BACK, "");

    Verdict {
        cause = cause.substring(0, Math.min(cause.length(), DeadLetter.MAX_CAUSE_LENGTH));
    }

    Verdict(Outcome outcome, String cause) {
        this(outcome, cause, OptionalLong.empty());
    }

    Settlements forReceipts(List<String> receipts) {
        Settlements.Builder settlements = Settlements.newBuilder().setCause(cause);
        delayMillis.ifPresent(settlements::setDelayMs);
        switch (outcome) {
            case ACCEPTED -> settlements.addAllAccept(receipts);
            case RELEASED -> settlements.addAllRelease(receipts);
            case REJECTED -> settlements.addAllReject(receipts);
            case HANDED_BACK -> settlements.addAllHandBack(receipts);
        }
        return settlements.build();
    }
}
