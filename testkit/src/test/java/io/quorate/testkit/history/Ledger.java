/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Notes what the applications of one group have processed, and checks the group's commits against that. Thread-safe. */
final class Ledger {
    private final String group;
    private final boolean skipsThePast;
    /** By group id. */
    private final Map<Long, BitSet> processed = new HashMap<>();

    private final List<Gap> gaps = new ArrayList<>();
    /** By topic: the ends of its partitions when the group was first seen with an offset in it. */
    private final Map<String, Map<TopicPartition, Long>> endsAtBegin = new HashMap<>();

    /** @param skipsThePast whether the group begins at the end of its topics */
    Ledger(String group, boolean skipsThePast) {
        this.group = group;
        this.skipsThePast = skipsThePast;
    }

    synchronized void onProcessed(ConsumedRecord record) {
        processed.computeIfAbsent(record.groupId(), id -> new BitSet()).set((int) record.offset());
    }

    /** The record's dead letter was read from its topic. */
    synchronized void onDeadLetter(DeadLetter letter, long groupId) {
        if (letter.group().orElseThrow().equals(group)) {
            processed.computeIfAbsent(groupId, id -> new BitSet()).set((int) letter.offset());
        }
    }

    synchronized void onGap(Gap gap) {
        gaps.add(gap);
    }

    synchronized void onDeleted(String topic) {
        endsAtBegin.remove(topic);
        gaps.removeIf(gap -> gap.partition().topic().equals(topic));
    }

    /** Fails if a commit passes a record that no application has processed, given up or was told of. Nobody may append meanwhile. */
    synchronized void check(List<GroupPosition> positions, ToLongFunction<TopicPartition> endOf) {
        for (GroupPosition at : positions) {
            if (at.commit().isEmpty()) {
                continue;
            }
            Map<TopicPartition, Long> ends =
                    endsAtBegin.computeIfAbsent(at.partition().topic(), topic -> {
                        Map<TopicPartition, Long> now = new HashMap<>();
                        positions.forEach(each -> now.put(each.partition(), endOf.applyAsLong(each.partition())));
                        return now;
                    });
            long committed = at.commit().get().offset();
            for (long offset = skipsThePast ? ends.getOrDefault(at.partition(), 0L) : 0; offset < committed; offset++) {
                if (!isAccountedFor(at, offset)) {
                    fail("group " + group + " has committed " + at.partition() + "@" + committed + ", but record "
                            + offset + " was not processed");
                }
            }
        }
    }

    private boolean isAccountedFor(GroupPosition at, long offset) {
        return processed.getOrDefault(at.groupId(), new BitSet()).get((int) offset)
                || gaps.stream()
                        .anyMatch(gap -> gap.partition().equals(at.partition())
                                && gap.firstOffset() <= offset
                                && offset < gap.nextOffset());
    }
}
