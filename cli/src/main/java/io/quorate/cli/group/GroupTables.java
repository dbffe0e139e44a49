/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.Durations;
import io.quorate.cli.output.Table;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.GroupSummary;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Shows consumer groups as tables. A value that does not exist is "-", and one that is unknown now is "?". */
final class GroupTables {
    private static final String NONE = "-";

    private GroupTables() {}

    static Table groups(List<GroupSummary> groups, Function<GroupSummary, GroupProgress> progress) {
        Table table = new Table(
                "GROUP", "KIND", "STATE", ">MEMBERS", ">GENERATION", ">COORDINATOR", ">LAG", ">BEHIND BY", "DIAGNOSIS");
        for (GroupSummary group : groups) {
            GroupProgress known = progress.apply(group);
            table.row(
                    group.name(),
                    word(group.kind()),
                    word(group.state()),
                    group.members(),
                    group.generation(),
                    group.coordinatorId(),
                    known.lag(),
                    known.behind(),
                    known.diagnosis());
        }
        return table;
    }

    static String headline(GroupDescription group) {
        GroupSummary summary = group.summary();
        return String.join(
                " · ",
                "group " + summary.name(),
                word(summary.state()),
                "generation " + summary.generation(),
                "lag " + orUnknown(group.lag()),
                "coordinated by node " + summary.coordinatorId());
    }

    static Table positions(GroupDescription group) {
        Table table = new Table("PARTITION", ">COMMITTED", ">START", ">END", ">LAG", ">LAST COMMIT", "OWNER");
        for (GroupPosition at : group.positions()) {
            table.row(
                    at.partition(),
                    committed(at),
                    orUnknown(at.lowWatermark()),
                    orUnknown(at.highWatermark()),
                    orUnknown(at.lag()),
                    at.commit()
                            .map(commit -> ago(Duration.between(commit.time(), group.time())))
                            .orElse(NONE),
                    at.owner()
                            .map(owner -> owner.memberId() + (owner.revoking() ? " (giving up)" : ""))
                            .orElse(NONE));
        }
        return table;
    }

    static Table members(GroupDescription group) {
        Table table = new Table("MEMBER", "INSTANCE", "CLIENT", ">LAST CONTACT", "PARTITIONS");
        for (GroupDescription.Member member : group.members()) {
            String owned = group.ownedBy(member).stream()
                    .map(at -> at.partition().toString())
                    .collect(Collectors.joining(" "));
            table.row(
                    member.id(),
                    member.instanceId().orElse(NONE),
                    member.client().isEmpty() ? NONE : member.client(),
                    ago(member.silence()),
                    owned.isEmpty() ? NONE : owned);
        }
        return table;
    }

    static Table reset(Map<TopicPartition, Long> before, List<GroupPosition> after) {
        Table table = new Table("PARTITION", ">OLD OFFSET", ">NEW OFFSET", ">LAG");
        for (GroupPosition at : after) {
            table.row(
                    at.partition(),
                    Objects.toString(before.get(at.partition()), NONE),
                    committed(at),
                    orUnknown(at.lag()));
        }
        return table;
    }

    static Table deleted(List<Checkpoint> offsets) {
        Table table = new Table("PARTITION", ">DELETED OFFSET");
        offsets.forEach(offset -> table.row(offset.partition(), offset.nextOffset()));
        return table;
    }

    static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static String committed(GroupPosition at) {
        return at.commit().map(commit -> Long.toString(commit.offset())).orElse(NONE);
    }

    private static String ago(Duration age) {
        return Durations.age(Math.max(0, age.toMillis())) + " ago";
    }

    private static String orUnknown(OptionalLong number) {
        return number.isPresent() ? Long.toString(number.getAsLong()) : "?";
    }
}
