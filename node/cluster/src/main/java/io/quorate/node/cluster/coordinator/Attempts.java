/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.api.NodeEvent;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.seam.GuardedLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the requests of clients, within a limit on their memory. It repeats a request for a short time while there is no
 * leader. So the first request of a cluster succeeds although it creates the coordinators, and members return as soon
 * as an election ends. Event loop only.
 */
public final class Attempts {
    private static final Logger LOG = LoggerFactory.getLogger(Attempts.class);

    private static final long MAX_BYTES = 16 << 20;
    private static final long PAUSE_MILLIS = 20;
    private static final long RETRY_MILLIS = 50;

    /** Many waiting requests pause longer, so that their attempts leave the loop time for the election. */
    private static final int ATTEMPTS_PER_MILLI = 10;

    /** One attempt at a request. After NO_LEADER it must be safe to repeat. */
    public interface Step<T> {
        void run(Consumer<Result<T>> answer);
    }

    private final GuardedLoop loop;
    private final ReplicaObserver observer;
    private final String subject;
    private final LongSupplier patienceMillis;
    private long bytes;
    private int pausing;
    private boolean stopped;

    /** @param patienceMillis how long a request that arrives now may wait for a leader */
    public Attempts(GuardedLoop loop, ReplicaObserver observer, String subject, LongSupplier patienceMillis) {
        this.loop = loop;
        this.observer = observer;
        this.subject = subject;
        this.patienceMillis = patienceMillis;
    }

    /** Returns a refusal after which the request is repeated. */
    public static <T> Result<T> later(String why) {
        return new Result.Refused<>(Refusal.of(Reason.NO_LEADER, why).retryAfter(RETRY_MILLIS));
    }

    /** @param sizeBytes about the memory that the request takes until it is answered */
    public <T> void run(long sizeBytes, Step<T> step, Consumer<Result<T>> answer) {
        if (bytes + sizeBytes > MAX_BYTES) {
            tell(
                    answer,
                    new Result.Refused<>(Refusal.of(
                                    Reason.OVERLOADED,
                                    "requests about " + subject + " take " + bytes
                                            + " bytes on this node, the limit is " + MAX_BYTES + "; send fewer at once")
                            .retryAfter(RETRY_MILLIS)));
            return;
        }
        bytes += sizeBytes;
        long deadlineNanos = loop.clock().nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMillis.getAsLong());
        loop.run(() -> attempt(deadlineNanos, step, result -> {
            bytes -= sizeBytes;
            tell(answer, result);
        }));
    }

    private <T> void attempt(long deadlineNanos, Step<T> step, Consumer<Result<T>> answer) {
        if (stopped) {
            answer.accept(new Result.Refused<>(PartitionRefusals.shuttingDown()));
            return;
        }
        step.run(result -> {
            // A new cluster switches its features on a moment after it has become ready.
            boolean mayPass = result.isRefusedAs(Reason.NO_LEADER) || result.isRefusedAs(Reason.FEATURE_NOT_ENABLED);
            long leftNanos = deadlineNanos - loop.clock().nanoTime();
            if (mayPass && leftNanos > 0) {
                pausing++;
                long pauseNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(PAUSE_MILLIS, pausing / ATTEMPTS_PER_MILLI));
                loop.schedule(Math.min(pauseNanos, leftNanos), () -> {
                    pausing--;
                    attempt(deadlineNanos, step, answer);
                });
            } else {
                answer.accept(result);
            }
        });
    }

    /** Answers a request that was not run. */
    public <T> void tell(Consumer<Result<T>> answer, Result<T> result) {
        if (result instanceof Result.Refused<T> refused) {
            observer.onRefused(NodeEvent.NO_GROUP, refused.refusal());
        }
        try {
            answer.accept(result);
        } catch (RuntimeException e) {
            // A caller's failing callback must not stop the node.
            LOG.warn("the callback for an answer failed", e);
        }
    }

    /** From now on, requests are refused. */
    public void stop() {
        stopped = true;
    }
}
