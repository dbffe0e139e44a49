/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.Progress;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A projection of the bookings. It answers from memory, even while the cluster is away, and each answer says how fresh
 * it is.
 */
public final class Balances implements AutoCloseable {
    /**
     * @param nextOffset the balance contains exactly the bookings below this offset
     * @param staleness the time since the projection was last known to be complete; empty if it never was
     */
    public record Balance(long cents, long nextOffset, Optional<Duration> staleness) {}

    private final QuorateClient client;
    private final TopicPartition partition;
    private final Consumer consumer;
    private final Map<String, Long> cents = new HashMap<>();
    private long nextOffset;

    public Balances(QuorateClient client, String topic) {
        this.client = client;
        partition = new TopicPartition(topic, 0);
        // From offset 0, not from the earliest record: a trimmed log must be an error instead of a wrong balance.
        consumer = client.consumerOfPartitions(Set.of(partition), ConsumerConfig.DEFAULT.withStart(Position.offset(0)));
    }

    /** Follows the log on the caller's thread, until {@link #close}. */
    public void run() {
        consumer.run(this::apply);
    }

    /** Answers at once. */
    public Balance of(String account) {
        // Taken before the balance, so that the balance is at least as fresh as it says.
        Optional<Duration> staleness =
                Optional.ofNullable(consumer.progress().get(partition)).flatMap(Progress::staleness);
        synchronized (this) {
            return new Balance(cents.getOrDefault(account, 0L), nextOffset, staleness);
        }
    }

    /**
     * Waits until the projection has all bookings that a session has made or seen, so that customers see their own
     * commands. The token may come from any process. One that is made up fails only this query.
     */
    public Balance after(String sessionToken, String account, Duration timeout)
            throws InterruptedException, TimeoutException {
        // Any replica that has caught up with the session can say where the log ends, without asking the leader.
        ReaderConfig end =
                ReaderConfig.fromStart().withPosition(Position.latest()).withSessionToken(sessionToken);
        try (Reader reader = client.reader(partition.topic(), 0, end)) {
            return including(reader.position() - 1, account, timeout);
        }
    }

    /** Waits until the projection has the booking at this offset. */
    public Balance including(long offset, String account, Duration timeout)
            throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        synchronized (this) {
            while (nextOffset <= offset) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    throw new TimeoutException("the balances end before offset " + nextOffset + ", and lack " + offset);
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        }
        return of(account);
    }

    private synchronized void apply(ConsumedRecord record) {
        Booking booking = Booking.of(record.received());
        cents.merge(booking.account(), booking.cents(), Long::sum);
        nextOffset = record.offset() + 1;
        notifyAll();
    }

    @Override
    public void close() {
        consumer.close();
    }
}
