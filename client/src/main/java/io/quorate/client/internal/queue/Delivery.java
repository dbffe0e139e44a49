/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.queue;

import io.quorate.client.QuorateException;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.internal.consumer.Causes;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.route.TopicValues;
import io.quorate.client.internal.sends.Sends;
import io.quorate.client.queue.Job;
import io.quorate.client.queue.Worker;
import io.quorate.v1.QueueRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A job, and the call of its handler. Thread-safe. */
final class Delivery implements Job {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    private static final Duration LONGEST_DELAY = Duration.ofDays(30);

    private final String receipt;
    private final String topic;
    private final int deliveries;
    private final ReceivedRecord received;

    /** The client's loop takes this lock, so the application must not be able to hold it. */
    private final Object lock = new Object();

    private Verdict verdict = Verdict.ACCEPT;
    /** Set while the handler runs, so that no interrupt hits the thread's next job. */
    private @Nullable Thread thread;

    private boolean cancelled;
    private boolean ended;

    Delivery(QueueRecord record) {
        receipt = record.getReceipt();
        topic = record.getTopic();
        deliveries = record.getDeliveries();
        received = new ReceivedRecord(
                record.getPartition(),
                record.getOffset(),
                record.getGeneration(),
                record.getTimestampMs(),
                record.hasKey() ? Optional.of(record.getKey().toByteArray()) : Optional.empty(),
                record.getValue().toByteArray(),
                TopicValues.headersOf(record.getHeadersList()),
                !record.getNoValue(),
                record.getAppendTimeMs());
    }

    /**
     * Calls the handler on this thread, unless the job is cancelled, and waits for its sends. Afterwards the
     * {@link #verdict} is final.
     *
     * @throws QuorateException if the handler's producer is closed or has stopped, so that every further job would fail too
     */
    void handleWith(Worker.Handler handler) {
        synchronized (lock) {
            if (cancelled) {
                return;
            }
            thread = Thread.currentThread();
        }
        boolean hasReturned = false;
        Sends sends = Sends.watch();
        try {
            handler.handle(this);
            sends.end();
            if (verdict().equals(Verdict.ACCEPT) && !sends.haveSucceeded()) {
                Futures.await(sends.result(), Long.MAX_VALUE);
            }
            hasReturned = true;
        } catch (Throwable failure) {
            Optional<QuorateException> stop = Causes.stopOfProducer(failure);
            if (stop.isPresent()) {
                handBack();
                throw stop.get();
            }
            if (verdict().equals(Verdict.ACCEPT)) {
                release(Causes.describe(failure));
                LOG.warn("delivery {} of {} has failed", deliveries, this, failure);
            }
            if (failure instanceof Error error) {
                throw error;
            }
        } finally {
            sends.end();
            synchronized (lock) {
                // Describing the failure can fail too, for example on a full heap.
                if (!hasReturned && verdict.outcome() == Outcome.ACCEPTED) {
                    verdict = Verdict.FAILED;
                }
                thread = null;
                ended = true;
            }
        }
    }

    /** Interrupts the handler. The record is released even if the handler returns, since the work may be half done. */
    void cancel(String cause) {
        synchronized (lock) {
            if (ended || cancelled) {
                return;
            }
            release(cause);
            cancelled = true;
            if (thread != null) {
                thread.interrupt();
            }
        }
        LOG.warn("delivery {} of {} is interrupted: {}", deliveries, this, cause);
    }

    boolean isCancelled() {
        synchronized (lock) {
            return cancelled;
        }
    }

    Verdict verdict() {
        synchronized (lock) {
            return verdict;
        }
    }

    String receipt() {
        return receipt;
    }

    @Override
    public String topic() {
        return topic;
    }

    @Override
    public ReceivedRecord received() {
        return received;
    }

    @Override
    public int deliveries() {
        return deliveries;
    }

    @Override
    public void release(String cause) {
        choose(new Verdict(Outcome.RELEASED, cause));
    }

    @Override
    public void release(String cause, Duration delay) {
        if (delay.isNegative() || delay.compareTo(LONGEST_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "delay is " + delay + "; it must be 0 to " + LONGEST_DELAY.toDays() + " days");
        }
        choose(new Verdict(Outcome.RELEASED, cause, OptionalLong.of(Durations.millis(delay))));
    }

    @Override
    public void reject(String cause) {
        choose(new Verdict(Outcome.REJECTED, cause));
    }

    @Override
    public void handBack() {
        choose(Verdict.HAND_BACK);
    }

    private void choose(Verdict chosen) {
        synchronized (lock) {
            if (ended) {
                throw new IllegalStateException(
                        "the handler of " + this + " has ended; choose the outcome before it returns");
            }
            if (!cancelled) {
                verdict = chosen;
            }
        }
    }

    @Override
    public String toString() {
        return topic + "/" + received.partition() + "@" + received.offset();
    }
}
