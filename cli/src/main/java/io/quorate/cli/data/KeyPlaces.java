/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliException;
import io.quorate.client.QuorateException;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.Values;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * What the partitions of a compacted topic have of one key. Writers hash keys in different ways, and a topic may have
 * grown, so any partition may have a value.
 *
 * @param newest the answer whose value was appended last; the first answer if none has a value
 * @param withValue the partitions that have a value
 * @param heldBack the partitions in which an open transaction hides records, with the first hidden offset
 * @param staleness that of the answer that may be furthest behind; empty if one has no bound
 */
public record KeyPlaces(
        Values.Latest newest,
        SortedSet<Integer> withValue,
        SortedMap<Integer, Long> heldBack,
        Optional<Duration> staleness) {
    /** Bounds the memory for values. */
    private static final int AT_ONCE = 8;

    public static KeyPlaces inPartition(Values values, int partition, byte[] key) {
        return startingWith(values.get(partition, key));
    }

    /**
     * Asks the partition that a producer chooses, and then all others.
     *
     * @throws CliException if one does not answer
     */
    public static KeyPlaces inTopic(Values values, int partitions, byte[] key) {
        KeyPlaces places = startingWith(values.get(key));
        int first = places.newest().partition();
        Deque<CompletableFuture<Values.Latest>> asked = new ArrayDeque<>();
        for (int partition = 0; partition < partitions; partition++) {
            if (partition != first) {
                asked.add(values.getAsync(partition, key));
            }
            while (asked.size() >= (partition == partitions - 1 ? 1 : AT_ONCE)) {
                places = places.add(await(asked.remove()));
            }
        }
        return places;
    }

    private static Values.Latest await(CompletableFuture<Values.Latest> answer) {
        try {
            return answer.join();
        } catch (CompletionException failure) {
            throw failure.getCause() instanceof QuorateException refused
                    ? CliException.of(refused).withAdvice("any partition may have the key; TOPIC/N uses only one")
                    : failure;
        }
    }

    private static KeyPlaces startingWith(Values.Latest first) {
        return new KeyPlaces(first, new TreeSet<>(), new TreeMap<>(), first.staleness()).add(first);
    }

    private KeyPlaces add(Values.Latest answer) {
        if (answer.record().isPresent()) {
            withValue.add(answer.partition());
        }
        if (answer.isHeldBack()) {
            heldBack.put(answer.partition(), answer.nextOffset());
        }
        return new KeyPlaces(
                appendTimeOf(answer) > appendTimeOf(newest) ? answer : newest,
                withValue,
                heldBack,
                staleness.flatMap(most -> answer.staleness().map(own -> own.compareTo(most) > 0 ? own : most)));
    }

    private static long appendTimeOf(Values.Latest answer) {
        return answer.record().map(ReceivedRecord::appendTimeMillis).orElse(-1L);
    }
}
