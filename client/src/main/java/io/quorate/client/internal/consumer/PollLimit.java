/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.Durations;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides how many records a poll may return. A member that takes longer than the processing timeout loses its
 * partition and gets the same records again, so it would never get on. Its polls shrink then, and grow again when it is
 * fast. Polling thread only.
 */
final class PollLimit {
    /** A poll that takes less than this part of the timeout still fits well when it is doubled. */
    private static final int FAST_DIVISOR = 4;

    private record Slow(Claim claim, Checkpoint place) {}

    private final int most;
    private final long timeoutNanos;
    /** For each partition, the first record that took too long under the last claim in which one did. */
    private final Map<TopicPartition, Slow> tooSlow = new HashMap<>();

    private int limit;
    private @Nullable Claim claim;
    private int delivered;
    private @Nullable ConsumedRecord first;

    PollLimit(ConsumerConfig config) {
        this.most = config.maxPollRecords();
        this.timeoutNanos = Durations.nanos(config.processingTimeout());
        this.limit = most;
    }

    int records() {
        return limit;
    }

    void onDelivered(Claim of, List<ConsumedRecord> records) {
        claim = of;
        delivered = records.size();
        first = records.get(0);
    }

    /**
     * The application asks for records again.
     *
     * @throws QuorateException if one record has cost the member its partition twice
     */
    void onPoll(long busyNanos) {
        ConsumedRecord record = first;
        first = null;
        if (record == null || claim == null) {
            return;
        }
        if (busyNanos >= timeoutNanos && claim.state() == Claim.State.LOST) {
            limit = Math.max(1, delivered / 2);
            if (delivered == 1) {
                onHandled(claim, record, busyNanos);
            }
        } else if (delivered == limit && busyNanos < timeoutNanos / FAST_DIVISOR) {
            limit = (int) Math.min(most, 2L * limit);
        }
    }

    /**
     * The application has spent this time on one record.
     *
     * @throws QuorateException if the record has cost the member its partition twice
     */
    void onHandled(Claim of, ConsumedRecord record, long busyNanos) {
        if (busyNanos < timeoutNanos || of.state() != Claim.State.LOST) {
            return;
        }
        Slow earlier = tooSlow.get(record.partition());
        if (earlier == null || earlier.claim() != of) {
            tooSlow.put(record.partition(), new Slow(of, record.checkpoint()));
        }
        if (earlier != null && earlier.place().equals(record.checkpoint())) {
            throw new QuorateException(
                    "DEADLINE_EXCEEDED",
                    "record " + record.offset() + " of " + record.partition() + " has taken "
                            + busyNanos / 1_000_000 + " ms, again more than processingTimeout ("
                            + timeoutNanos / 1_000_000 + " ms), so it cannot be committed; raise processingTimeout",
                    false,
                    Outcome.NOT_APPLIED,
                    null);
        }
    }
}
