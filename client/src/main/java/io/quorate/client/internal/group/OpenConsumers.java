/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.Producer;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.consumer.ConsumerParts;
import io.quorate.client.internal.consumer.PollingConsumer;
import io.quorate.client.internal.consumer.TopicAssigner;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.reader.ReaderScope;
import io.quorate.client.internal.route.ReadSource;
import io.quorate.client.internal.route.TopicDescriptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Opens the consumers of a client, with or without a group, and closes them with it. Thread-safe. */
public final class OpenConsumers {
    /** How long closing waits for one handler before it looks at the next consumer. */
    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ReaderScope scope;
    private final TopicDescriptions descriptions;
    private final Function<String, Producer> producers;
    private final Coordinators coordinators;
    private final Set<PollingConsumer> open = ConcurrentHashMap.newKeySet();

    /** @param producers opens a producer for a dead-letter topic */
    public OpenConsumers(ReaderScope scope, TopicDescriptions descriptions, Function<String, Producer> producers) {
        this.producers = producers;
        this.scope = scope;
        this.descriptions = descriptions;
        this.coordinators = new Coordinators(scope.cluster());
    }

    public Consumer ofTopics(List<String> names, ConsumerConfig config) {
        ConsumerParts parts = partsFor(names, config);
        return alone(parts, describe(names, parts), partition -> true);
    }

    public Consumer ofPartitions(Set<TopicPartition> partitions, ConsumerConfig config) {
        Map<String, Integer> highest = new TreeMap<>();
        partitions.forEach(partition -> highest.merge(partition.topic(), partition.partition(), Math::max));
        ConsumerParts parts = partsFor(highest.keySet(), config);
        List<TopicInfo> topics = new ArrayList<>();
        highest.forEach((topic, partition) -> topics.add(descriptions.describeWith(topic, partition)));
        topics.forEach(topic -> partitions.forEach(partition -> checkExists(topic, partition)));
        return alone(parts, topics, Set.copyOf(partitions)::contains);
    }

    private static void checkExists(TopicInfo topic, TopicPartition partition) {
        int count = topic.partitions().size();
        if (topic.name().equals(partition.topic()) && partition.partition() >= count) {
            throw Failure.refusal("UNKNOWN_PARTITION", "the topic has " + count + " partitions, counted from 0")
                    .toException("there is no partition " + partition, Outcome.NOT_APPLIED);
        }
    }

    private Consumer alone(ConsumerParts parts, List<TopicInfo> topics, Predicate<TopicPartition> wanted) {
        return started(new PollingConsumer(parts, new TopicAssigner(parts, topics, wanted), topics, producers));
    }

    public GroupConsumer inGroup(String group, List<String> names, ConsumerConfig config) {
        ConsumerParts parts = partsFor(names, config);
        List<TopicInfo> topics = describe(names, parts);
        GroupAssigner assigner = new GroupAssigner(parts, coordinators, group, topics);
        return started(new MemberConsumer(parts, assigner, topics, producers));
    }

    private ConsumerParts partsFor(Collection<String> names, ConsumerConfig config) {
        if (names.isEmpty()) {
            throw new IllegalArgumentException("a consumer needs at least one topic or partition");
        }
        config.failurePolicy()
                .flatMap(FailurePolicy::deadLetterTopic)
                .filter(names::contains)
                .ifPresent(topic -> {
                    throw new IllegalArgumentException("the consumer reads its own dead-letter topic '" + topic
                            + "', so a failing record would come back for ever; name another topic");
                });
        Failure.prepare();
        return ConsumerParts.of(scope, descriptions, config);
    }

    private List<TopicInfo> describe(List<String> names, ConsumerParts parts) {
        ReadSource source = ReadSource.of(parts.following());
        return names.stream()
                .distinct()
                .map(name -> descriptions.describe(name, source))
                .toList();
    }

    private <C extends PollingConsumer> C started(C consumer) {
        CompletableFuture<Void> closed = consumer.start();
        open.add(consumer);
        closed.thenRun(() -> open.remove(consumer));
        return consumer;
    }

    /**
     * Closes all consumers together. Returns the exceptions of their last commits and of their listeners, and those about
     * handlers that were still running at the deadline.
     */
    public List<RuntimeException> closeAll(long deadlineNanos) {
        ClientLoop loop = scope.cluster().loop();
        List<RuntimeException> failures = new ArrayList<>();
        List<PollingConsumer> all = List.copyOf(open);
        long end = withGrace(deadlineNanos);
        all.forEach(consumer -> consumer.stopBy(end));
        // In rounds, so that a slow handler holds up the handover of no other consumer.
        List<PollingConsumer> busy = new ArrayList<>(all);
        long waitUntil = end;
        do {
            for (PollingConsumer consumer : List.copyOf(busy)) {
                long waitNanos = Math.min(ROUND_NANOS, waitUntil - loop.nanoTime());
                busy.remove(consumer);
                attempt(failures, () -> {
                    if (!consumer.leaveIfIdle(waitNanos)) {
                        busy.add(consumer);
                    }
                });
            }
            if (Thread.currentThread().isInterrupted() && waitUntil - loop.nanoTime() > PollingConsumer.GRACE_NANOS) {
                waitUntil = loop.nanoTime() + PollingConsumer.GRACE_NANOS;
            }
        } while (!busy.isEmpty() && waitUntil - loop.nanoTime() > 0);
        busy.forEach(consumer -> attempt(failures, () -> consumer.abandonHandler("the timeout of close")));
        long lastCommit = withGrace(end);
        for (PollingConsumer consumer : all) {
            consumer.stopBy(lastCommit);
            attempt(failures, consumer::awaitLeft);
        }
        return failures;
    }

    private long withGrace(long deadlineNanos) {
        long now = scope.cluster().loop().nanoTime();
        return now + Math.max(deadlineNanos - now, PollingConsumer.GRACE_NANOS);
    }

    private static void attempt(List<RuntimeException> failures, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            failures.add(e);
        }
    }
}
