/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.queue;

import io.quorate.node.api.QueueSettings;
import io.quorate.raft.log.Payload;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A queue in the registry.
 *
 * @param id tells the queue from a deleted one with its name
 * @param version changes with each {@link QueueChange.Define}
 * @param topics by name, each with one pair for every partition
 */
public record QueueDefinition(
        String name, long id, long version, QueueSettings settings, SortedMap<String, List<Pair>> topics) {
    /**
     * The queue in one partition.
     *
     * @param epoch new at each reset. No other queue has it, in any life of the cluster
     * @param startGeneration the partition's, when the start was found; 0 if the start holds in every history
     * @param extraRows the room beyond the rows that every pair has
     * @param grant counts the wishes for room that were applied, so that a late one takes no room that is in use again
     */
    public record Pair(long groupId, long epoch, long startOffset, long startGeneration, int extraRows, long grant) {
        Pair in(long otherGroupId) {
            return new Pair(otherGroupId, epoch, startOffset, startGeneration, extraRows, grant);
        }

        Pair withExtraRows(int rows) {
            return new Pair(groupId, epoch, startOffset, startGeneration, rows, grant + 1);
        }
    }

    public QueueDefinition {
        SortedMap<String, List<Pair>> copy = new TreeMap<>(topics);
        copy.replaceAll((topic, pairs) -> List.copyOf(pairs));
        topics = Collections.unmodifiableSortedMap(copy);
    }

    /** By partition number; none if the queue does not read the topic. */
    public List<Pair> pairsOf(String topic) {
        return topics.getOrDefault(topic, List.of());
    }

    public Stream<Pair> pairs() {
        return topics.values().stream().flatMap(List::stream);
    }

    long pairCount() {
        return topics.values().stream().mapToLong(List::size).sum();
    }

    /** The size of its name, its settings and its topics' names. Only the first may have other characters than ASCII. */
    long textBytes() {
        return Payload.utf8(name).size()
                + Stream.of(
                                topics.keySet(),
                                settings.given().keySet(),
                                settings.given().values())
                        .flatMap(Collection::stream)
                        .mapToLong(String::length)
                        .sum();
    }

    public long extraRows() {
        return pairs().mapToLong(Pair::extraRows).sum();
    }

    /** Returns the queue with only those of its topics that pass the test. */
    public QueueDefinition keeping(Predicate<String> isKept) {
        SortedMap<String, List<Pair>> kept = new TreeMap<>(topics);
        kept.keySet().removeIf(isKept.negate());
        return new QueueDefinition(name, id, version, settings, kept);
    }

    QueueDefinition with(String topic, List<Pair> pairs) {
        SortedMap<String, List<Pair>> all = new TreeMap<>(topics);
        all.put(topic, pairs);
        return new QueueDefinition(name, id, version, settings, all);
    }
}
