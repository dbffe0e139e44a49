/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.coordinator;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.namespace.CopiedLimits;
import io.quorate.node.cluster.namespace.PrefixCounts;
import io.quorate.node.groups.api.HeartbeatApi.Strategy;
import io.quorate.node.groups.state.Command;
import io.quorate.node.groups.state.Group;
import io.quorate.node.groups.state.Group.Ownership;
import io.quorate.node.groups.state.GroupRefusals;
import io.quorate.node.groups.state.Member;
import io.quorate.node.groups.state.Subscription;
import io.quorate.node.groups.state.Usage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The owners that a managed group should have, and the next step towards them. A partition with the wrong owner is
 * revoked. It is granted when it is free. The plan changes only with the members or the topics, so the steps end. Event
 * loop only.
 */
final class AssignmentPlan {
    /** Counts the partitions in all plans of a coordinator, which may not exceed the limit of owners or a share of it. */
    static final class Room {
        private final PrefixCounts planned = new PrefixCounts();
        private final Supplier<CopiedLimits> limits;

        Room(Supplier<CopiedLimits> limits) {
            this.limits = limits;
        }

        Optional<Refusal> whyNot(String group, int more) {
            String things = Usage.Limit.OWNED_PARTITIONS.things();
            return planned.total() + more <= Usage.MAX_OWNERS
                    ? limits.get()
                            .whyOverShare(limits.get().prefixOf(group), things, Usage.MAX_OWNERS, planned, more)
                            .map(refusal -> refusal.with("group", group))
                    : Optional.of(GroupRefusals.limit(group, things, planned.total() + more, Usage.MAX_OWNERS));
        }
    }

    /** More grants to members with long ids would not fit into one entry. The next step has the rest. */
    private static final int MAX_GRANTS = 4_000;

    private final TopicCatalog catalog;
    private final Room room;
    private final SortedSet<String> topics = new TreeSet<>();
    private final Set<String> awaiting = new TreeSet<>();

    private SortedMap<Long, String> wanted = new TreeMap<>();

    /** The version of the catalog for which the plan was made; negative if the members have changed since. */
    private long plannedVersion = -1;

    /** How many partitions are not in the plan for lack of room. */
    private int leftOut;

    // The group, and the namespace for which its plan counts.
    private String name = "";
    private String prefix = "";

    private boolean reached;

    AssignmentPlan(TopicCatalog catalog, Room room) {
        this.catalog = catalog;
        this.room = room;
    }

    /** The topics that the members read. */
    SortedSet<String> topics() {
        return topics;
    }

    void invalidate() {
        plannedVersion = -1;
    }

    void discard() {
        room.planned.add(prefix, -wanted.size());
        wanted = new TreeMap<>();
    }

    /** Whether no step was left at the last {@link #nextStep}, and none has become possible. */
    boolean isReached() {
        return reached && !hasRoomAgain();
    }

    private boolean hasRoomAgain() {
        return leftOut > 0 && room.whyNot(name, leftOut).isEmpty();
    }

    /** Whether the member is to get a partition that it does not have yet. */
    boolean isAwaitedBy(String member) {
        return awaiting.contains(member);
    }

    /** Returns the member that waits for the partition; empty if none does. */
    String nextOwner(Group group, long partition) {
        String member = wanted.getOrDefault(partition, "");
        Ownership owner = group.owners().get(partition);
        return owner != null && !owner.isRevoked() && owner.member().equals(member) ? "" : member;
    }

    /** Returns the partitions that each member is to have in the end. */
    Map<String, List<Long>> targets() {
        Map<String, List<Long>> targets = new TreeMap<>();
        wanted.forEach((partition, member) ->
                targets.computeIfAbsent(member, any -> new ArrayList<>()).add(partition));
        return targets;
    }

    /** Says why partitions stay without an owner; empty if none does. */
    String trouble(String group) {
        Optional<String> missing = topics.stream()
                .filter(topic -> catalog.partitionsOf(topic).isEmpty())
                .findFirst();
        return catalog.whyNoOffsetsYet(topics)
                .map(Refusal::message)
                .or(() -> missing.map(topic -> "members read topic \"" + topic
                        + "\", which was deleted or never created; create it, or stop them"))
                .or(() -> leftOut == 0
                        ? Optional.empty()
                        : room.whyNot(group, leftOut).map(Refusal::message))
                .orElse("");
    }

    /** Returns the grants and revocations that are possible now; empty if there are none. */
    Optional<Command.Assign> nextStep(Group group) {
        if (plannedVersion != catalog.version() || hasRoomAgain()) {
            plan(group);
        }
        List<Command.Grant> grants = new ArrayList<>();
        awaiting.clear();
        wanted.forEach((partition, member) -> {
            if (!group.owners().containsKey(partition) && grants.size() < MAX_GRANTS) {
                grants.add(new Command.Grant(partition, member));
            }
            if (!nextOwner(group, partition).isEmpty()) {
                awaiting.add(member);
            }
        });
        List<Long> revoked = new ArrayList<>();
        keepers(group).forEach((partition, member) -> {
            if (!member.equals(wanted.get(partition))) {
                revoked.add(partition);
            }
        });
        reached = awaiting.isEmpty() && revoked.isEmpty();
        return grants.isEmpty() && revoked.isEmpty()
                ? Optional.empty()
                : Optional.of(new Command.Assign(group.name(), group.generation(), grants, revoked));
    }

    private void plan(Group group) {
        int former = wanted.size();
        discard();
        name = group.name();
        prefix = room.limits.get().prefixOf(name);
        plannedVersion = catalog.version();
        SortedMap<String, List<String>> subscriptions = new TreeMap<>();
        topics.clear();
        for (Member member : group.members().values()) {
            if (member.status() != Member.Status.REPLACED) {
                subscriptions.put(member.id(), member.profile().topics());
                topics.addAll(member.profile().topics());
            }
        }
        wanted = strategyOf(group) == Strategy.RANGE
                ? RangeAssignor.assign(
                        group.members().values().stream().map(Member::profile).toList(),
                        partitionsThatFit(group, former))
                : Assignor.assign(subscriptions, partitionsThatFit(group, former), keepers(group));
        room.planned.add(prefix, wanted.size());
    }

    /** Returns the strategy that most members ask for. Only Kafka's members can ask. */
    static Strategy strategyOf(Group group) {
        int forRange = group.members().values().stream()
                .flatMap(member -> member.subscription().flatMap(Subscription::strategy).stream())
                .mapToInt(strategy -> strategy == Strategy.RANGE ? 1 : -1)
                .sum();
        return forRange > 0 ? Strategy.RANGE : Strategy.UNIFORM;
    }

    /**
     * If topics have grown beyond the room, the group goes on with the partitions that have an owner.
     *
     * @param former the size of its last plan, which it keeps although its share may have shrunk
     */
    private List<TopicPartition> partitionsThatFit(Group group, int former) {
        int all = topics.stream()
                .mapToInt(topic -> catalog.partitionsOf(topic).size())
                .sum();
        List<TopicPartition> fitting =
                all <= former || room.whyNot(group.name(), all).isEmpty()
                        ? topics.stream()
                                .flatMap(topic -> catalog.partitionsOf(topic).stream())
                                .toList()
                        : group.owners().keySet().stream()
                                .flatMap(partition -> catalog.name(partition).stream())
                                .filter(partition -> topics.contains(partition.topic()))
                                .toList();
        leftOut = all - fitting.size();
        return fitting;
    }

    /** Returns for each partition the member that keeps or inherits it unless it is revoked. */
    private static SortedMap<Long, String> keepers(Group group) {
        Map<String, String> heirs = new TreeMap<>();
        group.members().forEach((id, member) -> group.heirOf(member).ifPresent(heir -> heirs.put(id, heir.id())));
        SortedMap<Long, String> keepers = new TreeMap<>();
        group.owners().forEach((partition, owner) -> {
            if (!owner.isRevoked()) {
                keepers.put(partition, heirs.getOrDefault(owner.member(), owner.member()));
            }
        });
        return keepers;
    }
}
