/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.GroupDescription;
import io.quorate.node.api.GroupDescription.Kind;
import io.quorate.node.api.GroupDescription.State;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.GroupOffsets;
import io.quorate.node.api.GroupOffsets.Owner;
import io.quorate.node.api.GroupOffsets.Position;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.coordinator.state.Group;
import io.quorate.node.cluster.coordinator.state.GroupRefusals;
import io.quorate.node.cluster.coordinator.state.GroupStateMachine;
import io.quorate.node.cluster.coordinator.state.Round;
import io.quorate.node.replication.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Describes the groups of a coordinator. Positions come without marks, which other nodes know. Event loop only. */
public final class GroupReports {
    private final Replica replica;
    private final GroupStateMachine machine;
    private final TopicCatalog catalog;
    private final Expiry expiry;
    private final Map<String, LiveGroup> live;

    GroupReports(
            Replica replica,
            GroupStateMachine machine,
            TopicCatalog catalog,
            Expiry expiry,
            Map<String, LiveGroup> live) {
        this.replica = replica;
        this.machine = machine;
        this.catalog = catalog;
        this.expiry = expiry;
        this.live = live;
    }

    public List<Summary> list() {
        return machine.groups().stream().map(this::summary).toList();
    }

    /** @param topics empty selects the group's own topics; only then must the group exist */
    public Result<GroupOffsets> offsets(String name, List<String> topics) {
        if (topics.isEmpty()) {
            return find(name).map(group -> new GroupOffsets(group.generation(), positions(group, topicsOf(group))));
        }
        SortedSet<String> sorted = new TreeSet<>(topics);
        return new Result.Ok<>(machine.group(name)
                .map(group -> new GroupOffsets(group.generation(), positions(group, sorted)))
                .orElseGet(() -> new GroupOffsets(
                        0, partitionsOf(sorted).map(GroupReports::unused).toList())));
    }

    public Result<GroupDescription> describe(String name) {
        Optional<LiveGroup> members = Optional.ofNullable(live.get(name));
        return find(name)
                .map(group -> new GroupDescription(
                        summary(group),
                        members.stream()
                                .flatMap(all -> all.sessions().stream())
                                .map(MemberSession::view)
                                .toList(),
                        positions(group, topicsOf(group)),
                        expiry.dueMillis(group),
                        replica.context().time().millis(),
                        members.map(all -> all.plan().trouble(name)).orElse("")));
    }

    /**
     * Returns the positions of {@link #describe} in short: for each topic, only those that have an offset. The others
     * are {@link #unused} as far as lag goes. Empty if there is no such group.
     */
    public SortedMap<String, List<Position>> committedByTopic(String name) {
        SortedMap<String, List<Position>> byTopic = new TreeMap<>();
        machine.group(name).ifPresent(group -> {
            topicsOf(group).stream()
                    .filter(topic -> !catalog.partitionsOf(topic).isEmpty())
                    .forEach(topic -> byTopic.put(topic, new ArrayList<>()));
            inUse(group)
                    .filter(partition -> group.offsets().containsKey(partition.groupId()))
                    .forEach(partition ->
                            requireNonNull(byTopic.get(partition.topic())).add(position(group, partition)));
        });
        return byTopic;
    }

    private Result<Group> find(String name) {
        Optional<Group> group = machine.group(name);
        return group.isPresent()
                ? new Result.Ok<>(group.get())
                : new Result.Refused<>(GroupRefusals.unknownGroup(name));
    }

    private Summary summary(Group group) {
        return new Summary(
                group.name(),
                group.kind(),
                stateOf(group),
                group.generation(),
                group.members().size(),
                replica.context().self().value(),
                replica.name().partition());
    }

    private State stateOf(Group group) {
        LiveGroup members = live.get(group.name());
        if (members == null) {
            return State.EMPTY;
        }
        boolean stable = group.kind() == Kind.MANAGED
                ? members.plan().isReached()
                : group.round().phase() == Round.Phase.STABLE;
        return stable ? State.STABLE : State.REBALANCING;
    }

    private Stream<TopicPartition> inUse(Group group) {
        return group.partitions().stream().flatMap(partition -> catalog.name(partition).stream());
    }

    /** All partitions of these topics count for the lag, since a member would read them all. */
    private SortedSet<String> topicsOf(Group group) {
        SortedSet<String> topics = new TreeSet<>();
        inUse(group).forEach(partition -> topics.add(partition.topic()));
        group.members()
                .values()
                .forEach(member -> topics.addAll(member.profile().topics()));
        return topics;
    }

    private Stream<TopicPartition> partitionsOf(SortedSet<String> topics) {
        return topics.stream().flatMap(topic -> catalog.partitionsOf(topic).stream());
    }

    private List<Position> positions(Group group, SortedSet<String> topics) {
        return partitionsOf(topics).map(partition -> position(group, partition)).toList();
    }

    private Position position(Group group, TopicPartition partition) {
        LiveGroup members = live.get(group.name());
        return new Position(
                partition,
                Optional.ofNullable(group.offsets().get(partition.groupId())).map(Group.StoredOffset::committed),
                Optional.ofNullable(group.owners().get(partition.groupId()))
                        .map(owner -> new Owner(owner.member(), owner.grantedIn(), owner.isRevoked())),
                members == null ? "" : members.plan().nextOwner(group, partition.groupId()),
                Optional.empty());
    }

    /** Returns the position in a partition that has neither offset nor owner. */
    public static Position unused(TopicPartition partition) {
        return new Position(partition, Optional.empty(), Optional.empty(), "", Optional.empty());
    }
}
