/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.flow;

import static java.util.Objects.requireNonNull;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.internal.net.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.function.Function;

/**
 * Emits the records of a consumer by the rules of Reactive Streams. Each subscription opens a consumer of its own, and
 * has one thread that polls it and calls the subscriber.
 *
 * <p>In a group, a record counts as processed when it is {@linkplain Delivery#acknowledge acknowledged}, whatever the
 * commit mode. A commit ends before the first unacknowledged record of its partition. A subscriber may request nothing
 * for any time, and stays a member; only a call of {@code onNext} must end within the processing timeout.
 *
 * <p>A partition is handed over when its emitted records are acknowledged, or after the session timeout, or after half
 * of the processing timeout if that is shorter. Its next owner gets the records from the first unacknowledged one on.
 * Cancelling and an error commit the acknowledged records, and wait for no others.
 *
 * <p>Acknowledge the records that you filter out too. A failure policy and parallelism are refused, because they apply
 * only to handlers. To give a record up, send its {@link io.quorate.client.consumer.DeadLetter} yourself, and
 * acknowledge the record when that has succeeded. A partition listener gets a consumer that cannot commit.
 */
public final class RecordPublisher implements Flow.Publisher<Delivery>, AutoCloseable {
    /**
     * A member emits no further record while it has emitted this many from the first unacknowledged one of a partition
     * on. That bounds its memory, and the work that a crash repeats.
     */
    public static final int MAX_UNACKNOWLEDGED = 10_000;

    private final ConsumerConfig config;
    private final Function<ConsumerConfig, Consumer> opener;
    /** Also the lock for {@link #closed}. */
    private final List<RecordSubscription> subscriptions = new ArrayList<>();

    private boolean closed;

    private RecordPublisher(ConsumerConfig config, Function<ConsumerConfig, Consumer> opener) {
        if (config.failurePolicy().isPresent() || config.parallelism() > 1) {
            throw new IllegalArgumentException("a failure policy and parallelism apply to handlers, and a publisher has"
                    + " none; leave these settings out, or use Consumer.run");
        }
        this.config = config;
        this.opener = opener;
    }

    /** Each subscriber becomes a member of the group, and gets its share of the partitions. */
    public static RecordPublisher of(QuorateClient client, String group, List<String> topics, ConsumerConfig config) {
        requireNonNull(client, "client");
        requireNonNull(group, "group");
        List<String> names = List.copyOf(topics);
        return new RecordPublisher(config, own -> client.consumer(group, names, own));
    }

    /** Each subscriber gets all records. Nothing is committed, so they need no acknowledgement. */
    public static RecordPublisher of(QuorateClient client, List<String> topics, ConsumerConfig config) {
        requireNonNull(client, "client");
        List<String> names = List.copyOf(topics);
        return new RecordPublisher(config, own -> client.consumer(names, own));
    }

    /** Does not block. The subscriber gets {@code onError} if the consumer cannot be opened, or this publisher is closed. */
    @Override
    public void subscribe(Flow.Subscriber<? super Delivery> subscriber) {
        RecordSubscription subscription =
                new RecordSubscription(requireNonNull(subscriber, "subscriber"), config, opener);
        synchronized (subscriptions) {
            if (closed) {
                subscription.fail(new IllegalStateException("the publisher has been closed"));
            }
            subscription.start(() -> forget(subscription));
            subscriptions.add(subscription);
        }
    }

    private void forget(RecordSubscription subscription) {
        synchronized (subscriptions) {
            subscriptions.remove(subscription);
        }
    }

    /**
     * Completes all subscriptions. Each member waits for acknowledgements as in a handover, commits, and leaves. Call it
     * before the client's {@code close}. Within a subscriber's method or a callback of the client, it does not wait.
     *
     * @throws QuorateException if a last commit has failed; the publisher is closed nevertheless
     */
    @Override
    public void close() {
        List<RecordSubscription> open;
        synchronized (subscriptions) {
            closed = true;
            open = List.copyOf(subscriptions);
        }
        open.forEach(RecordSubscription::complete);
        // The last commit needs the client's thread.
        if (ClientLoop.isAnyCurrent() || open.stream().anyMatch(RecordSubscription::isCurrentThread)) {
            return;
        }
        List<RuntimeException> failures =
                open.stream().flatMap(each -> each.awaitEnd().stream()).toList();
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }
}
