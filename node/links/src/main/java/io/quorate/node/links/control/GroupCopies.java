/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.control;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.groups.api.CopiedOffsets;
import io.quorate.node.links.source.SourceCalls.Group;
import io.quorate.node.links.source.SourceCalls.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Stores the offsets of a source's groups here. Event loop only. */
final class GroupCopies {
    private final CopiedOffsets coordinators;

    /** By group: the offsets that this leader has stored. */
    private final Map<String, List<CopiedOffsets.Offset>> stored = new TreeMap<>();

    GroupCopies(CopiedOffsets coordinators) {
        this.coordinators = coordinators;
    }

    /** Lets the next copy store all offsets again. An operator may have deleted a group, or a recovery may have rewound it. */
    void forget() {
        stored.clear();
    }

    /**
     * Stores the offsets in these topics that have changed. None lies beyond its copy, so a group may repeat records after a
     * promotion, but skips none.
     *
     * @param then gets a sentence for each group that is not stored
     */
    void copy(
            CopiedOffsets.Stamp stamp,
            SourceState source,
            List<StoredLinkedTopic> topics,
            Copies copies,
            Consumer<List<String>> then) {
        Map<Partition, Copies.Copy> reported = new TreeMap<>();
        topics.stream()
                .filter(topic -> source.topic(topic).isPresent())
                .flatMap(topic -> copies.of(topic).stream())
                .filter(copy -> copy.report().isPresent())
                .forEach(copy -> reported.put(copy.partition(), copy));
        List<CopiedOffsets.Copy> changed = source.groups().stream()
                .map(group -> new CopiedOffsets.Copy(group.name(), offsetsOf(group, reported)))
                .filter(copy -> !copy.offsets().isEmpty() && !copy.offsets().equals(stored.get(copy.group())))
                .toList();
        if (changed.isEmpty()) {
            then.accept(List.of());
            return;
        }
        coordinators.copy(stamp, changed, answers -> {
            List<String> troubles = new ArrayList<>();
            for (CopiedOffsets.Copy copy : changed) {
                stored.remove(copy.group());
                Objects.requireNonNull(answers.get(copy.group()))
                        .ifOkOrElse(
                                done -> stored.put(copy.group(), copy.offsets()),
                                refusal -> troubles.add(
                                        "group \"" + copy.group() + "\" is not copied: " + refusal.message()));
            }
            then.accept(troubles);
        });
    }

    private static List<CopiedOffsets.Offset> offsetsOf(Group group, Map<Partition, Copies.Copy> reported) {
        List<CopiedOffsets.Offset> offsets = new ArrayList<>();
        new TreeMap<>(group.positions()).forEach((partition, position) -> {
            Copies.Copy copy = reported.get(partition);
            if (copy != null) {
                offsets.add(new CopiedOffsets.Offset(
                        partition.topic(),
                        partition.number(),
                        copy.groupId(),
                        Math.min(position.offset(), copy.nextOffset()),
                        position.metadata()));
            }
        });
        return offsets;
    }
}
