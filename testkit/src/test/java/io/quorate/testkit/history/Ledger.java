/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.client.LogRecord;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/** Notes what the applications of one group have processed, and checks the group's commits against that. Thread-safe. */
final class Ledger {
    private final String group;
    private final boolean skipsThePast;
    /** By group id. */
    private final Map<Long, BitSet> processed = new HashMap<>();

    private final Map<Long, BitSet> appliedOnce = new HashMap<>();
    private final Map<Long, BitSet> aborted = new HashMap<>();
    /** The records that have failed by a fault of their own. Only these may be given up before they expire. */
    private final Map<Long, BitSet> failed = new HashMap<>();
    /** A handler cannot throw these, since its policy would catch them. */
    private final List<String> violations = new ArrayList<>();

    private final List<Gap> gaps = new ArrayList<>();
    /** By topic: the ends of its partitions when the group was first seen with an offset in it. */
    private final Map<String, Map<TopicPartition, Long>> endsAtBegin = new HashMap<>();

    private final Set<String> compacted = new HashSet<>();

    /** @param skipsThePast whether the group begins at the end of its topics */
    Ledger(String group, boolean skipsThePast) {
        this.group = group;
        this.skipsThePast = skipsThePast;
    }

    private static BitSet of(Map<Long, BitSet> offsets, long groupId) {
        return offsets.computeIfAbsent(groupId, id -> new BitSet());
    }

    synchronized void require(boolean condition, ConsumedRecord record, String otherwise) {
        require(condition, record.partition(), record.offset(), otherwise);
    }

    private void require(boolean condition, TopicPartition partition, long offset, String otherwise) {
        if (!condition) {
            violations.add("record " + offset + " of " + partition + " " + otherwise);
        }
    }

    synchronized void onProcessed(ConsumedRecord record) {
        of(processed, record.groupId()).set((int) record.offset());
    }

    synchronized void onAppliedOnce(ConsumedRecord record) {
        BitSet applied = of(appliedOnce, record.groupId());
        require(!applied.get((int) record.offset()), record, "was applied twice");
        applied.set((int) record.offset());
        onProcessed(record);
    }

    synchronized void onOwnFailure(ConsumedRecord record) {
        of(failed, record.groupId()).set((int) record.offset());
    }

    /** @param cause empty if the record has expired */
    synchronized void onSkipped(ConsumedRecord record, Optional<Exception> cause) {
        boolean rightly = cause.isEmpty() || of(failed, record.groupId()).get((int) record.offset());
        require(rightly, record, "was skipped for a failure that is not its own: " + cause);
        require(Contents.areIntact(record), record, "came to the listener with other bytes than the log has");
        onProcessed(record);
    }

    /** The dead letter was read from its topic. */
    synchronized void onDeadLetter(DeadLetter letter) {
        if (!letter.group().orElseThrow().equals(group)) {
            return;
        }
        LogRecord copy = letter.original();
        byte[] value = requireNonNull(copy.value());
        long groupId = Contents.groupIdIn(value);
        require(
                Contents.areAt(groupId, letter.offset(), copy.key(), value, copy.headers()),
                letter.origin(),
                letter.offset(),
                "has a dead letter with other bytes than the log has");
        require(
                letter.reason() == DeadLetter.Reason.EXPIRED
                        || of(failed, groupId).get((int) letter.offset()),
                letter.origin(),
                letter.offset(),
                "has a dead letter for a failure that is not its own: " + letter.cause());
        of(processed, groupId).set((int) letter.offset());
    }

    /** Only a member that reads uncommitted may get this record. */
    synchronized void onAborted(long groupId, long offset) {
        of(aborted, groupId).set((int) offset);
    }

    synchronized boolean isAborted(long groupId, long offset) {
        return of(aborted, groupId).get((int) offset);
    }

    /** From now on only these records count as processed. By group id, each offset as often as it has a committed copy. */
    synchronized void onCopies(Map<Long, List<Integer>> copies) {
        processed.clear();
        copies.forEach((groupId, offsets) -> offsets.forEach(offset -> {
            if (of(processed, groupId).get(offset)) {
                violations.add("record " + offset + " of the partition with id " + groupId + " was copied twice");
            }
            of(processed, groupId).set(offset);
        }));
    }

    synchronized void onGap(Gap gap) {
        gaps.add(gap);
    }

    /** The group need not get the replaceable records of this topic. */
    synchronized void onCompacted(String topic) {
        compacted.add(topic);
    }

    synchronized void onDeleted(String topic) {
        endsAtBegin.remove(topic);
        gaps.removeIf(gap -> gap.partition().topic().equals(topic));
    }

    /** Fails if a commit passes a record that no application has processed, given up or was told of. Nobody may append meanwhile. */
    synchronized void check(List<GroupPosition> positions, ToLongFunction<TopicPartition> endOf) {
        assertEquals(List.of(), violations, "in group " + group);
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
            checkCovers(
                    "commit",
                    skipsThePast ? ends.getOrDefault(at.partition(), 0L) : 0,
                    new Checkpoint(
                            at.partition(), at.groupId(), at.commit().get().offset()));
        }
    }

    /** As {@link #check(List, ToLongFunction)}, for a checkpoint in the application's database. */
    synchronized void check(Checkpoint stored) {
        checkCovers("checkpoint", 0, stored);
    }

    private void checkCovers(String kind, long first, Checkpoint place) {
        for (long offset = first; offset < place.nextOffset(); offset++) {
            if (!isAccountedFor(place, offset)) {
                fail("group " + group + " has the " + kind + " " + place.partition() + "@" + place.nextOffset()
                        + ", but record " + offset + " was not processed");
            }
        }
    }

    private boolean isAccountedFor(Checkpoint place, long offset) {
        return of(processed, place.groupId()).get((int) offset)
                || isAborted(place.groupId(), offset)
                || (compacted.contains(place.partition().topic()) && Contents.isReplaceable(offset))
                || gaps.stream()
                        .anyMatch(gap -> gap.partition().equals(place.partition())
                                && gap.firstOffset() <= offset
                                && offset < gap.nextOffset());
    }
}
