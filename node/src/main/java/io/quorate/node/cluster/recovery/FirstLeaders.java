/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.ReplicaCopies;
import io.quorate.internal.v1.ReplicaCopy;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.ask.ProtobufKind;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.Peers;
import io.quorate.node.cluster.metadata.TopicState.PartitionState;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.hosting.HeldCampaigns;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Lets only one side of a restored partition elect a leader. Raft relies on logs of one moment, and the copies of a
 * rolling backup are not:
 *
 * <ol>
 *   <li>Nodes 1 and 2 are copied. Their logs name the voters 1, 2 and 3.
 *   <li>The topic gets fewer replicas. Node 3 is copied as the only voter.
 *   <li>After the restore, node 3 would elect itself, and nodes 1 and 2 would elect one of them.
 * </ol>
 *
 * <p>So a replica without an entry from after the break is {@linkplain HeldCampaigns held} until it has compared its copy
 * with those on the nodes that are up. A node that starts later finds the side that has gone on. A question carries the
 * asker's copies, so of two nodes that decide at the same time, each knows of the other. Event loop only.
 */
public final class FirstLeaders {
    private static final ProtobufKind<ReplicaCopies, ReplicaCopies> KIND =
            new ProtobufKind<>(13, ReplicaCopies.parser(), ReplicaCopies.parser());

    /** The partitions of one round. */
    private static final int SLICE = 2_000;

    /** A node may be up and unable to open its logs. After so many questions in vain, it counts as one that starts later. */
    private static final int MAX_UNANSWERED = 10;

    private final NodeId self;
    private final HeldCampaigns held;
    private final Supplier<MetadataStateMachine> registry;
    private final Questions questions;
    private final Peers peers;

    /** By group id and member: the copies on other nodes, for as long as the replica here is held. */
    private final Map<Long, Map<NodeId, RestoredCopy>> others = new TreeMap<>();

    private final Set<NodeId> awaited = new TreeSet<>();
    /** By node: the questions in a row that it has not answered. */
    private final Map<NodeId, Integer> unanswered = new TreeMap<>();

    public FirstLeaders(
            NodeId self,
            HeldCampaigns held,
            Supplier<MetadataStateMachine> registry,
            Questions questions,
            Peers peers) {
        this.self = self;
        this.held = held;
        this.registry = registry;
        this.questions = questions;
        this.peers = peers;
        KIND.register(questions, (request, answer) -> {
            note(request);
            answer.accept(new Result.Ok<>(describe(request.getCopiesList().stream()
                    .map(ReplicaCopy::getGroupId)
                    .toList())));
        });
    }

    /** Begins a round, unless one is under way. Call it regularly, once the registry is current. */
    public void compare() {
        if (!awaited.isEmpty()) {
            return;
        }
        List<Long> groupIds = held.next(SLICE);
        others.keySet().removeIf(groupId -> !held.has(groupId));
        Map<NodeId, List<Long>> shared = new TreeMap<>();
        for (long groupId : groupIds) {
            registry.get().partition(groupId).stream()
                    .flatMap(partition -> toAsk(partition).stream())
                    .forEach(node -> shared.computeIfAbsent(node, first -> new ArrayList<>())
                            .add(groupId));
        }
        Set<NodeId> answered = new TreeSet<>();
        awaited.addAll(shared.keySet());
        if (shared.isEmpty()) {
            decide(groupIds, answered);
        }
        shared.forEach((node, groups) -> questions.ask(node, KIND.question(describe(groups)), 0, result -> {
            if (result instanceof Result.Ok<ReplicaCopies> answer) {
                answered.add(node);
                unanswered.remove(node);
                groups.forEach(groupId -> forget(groupId, node));
                note(answer.value());
            } else if (unanswered.merge(node, 1, Integer::sum) >= MAX_UNANSWERED) {
                answered.add(node);
            }
            awaited.remove(node);
            if (awaited.isEmpty()) {
                decide(groupIds, answered);
            }
        }));
    }

    private List<NodeId> toAsk(PartitionState partition) {
        return partition.holders().stream()
                .map(MemberId::node)
                .distinct()
                .filter(node -> !node.equals(self) && peers.takesPart(node))
                .filter(node -> !runsOlderRelease(node))
                .toList();
    }

    private boolean runsOlderRelease(NodeId node) {
        return peers.featureLevel(node).orElse(Feature.HIGHEST_LEVEL) < Feature.RESTORED_COPIES.level();
    }

    private ReplicaCopies describe(List<Long> groupIds) {
        ReplicaCopies.Builder copies = ReplicaCopies.newBuilder().setNodeId(self.value());
        groupIds.forEach(groupId -> own(groupId).ifPresent(copy -> copies.addCopies(copy.encode(groupId))));
        return copies.build();
    }

    private Optional<RestoredCopy> own(long groupId) {
        return held.describe(groupId)
                .map(log -> new RestoredCopy(
                        log.member(), log.last(), log.membership(), log.canCampaign(), held.has(groupId)));
    }

    private void forget(long groupId, NodeId node) {
        others.getOrDefault(groupId, new TreeMap<>()).keySet().removeIf(member -> MemberId.node(member)
                .equals(node));
    }

    private void note(ReplicaCopies copies) {
        if (copies.getNodeId() < 1 || copies.getNodeId() > MemberId.MAX_NODE) {
            return;
        }
        for (ReplicaCopy told : copies.getCopiesList()) {
            RestoredCopy.decode(new NodeId(copies.getNodeId()), told)
                    .filter(copy -> held.has(told.getGroupId()))
                    .ifPresent(copy -> others.computeIfAbsent(told.getGroupId(), first -> new TreeMap<>())
                            .put(copy.member(), copy));
        }
    }

    private void decide(List<Long> groupIds, Set<NodeId> answered) {
        for (long groupId : groupIds) {
            if (registry.get()
                    .partition(groupId)
                    .filter(partition -> answered.containsAll(toAsk(partition)) && mayCampaign(partition))
                    .isPresent()) {
                held.release(groupId);
            }
        }
    }

    /** An older release cannot tell of its copies, and a partition must not stand still until it is upgraded. */
    private boolean mayCampaign(PartitionState partition) {
        Map<NodeId, RestoredCopy> copies = others.getOrDefault(partition.groupId(), new TreeMap<>());
        copies.keySet().removeIf(member -> !partition.runs(member));
        return partition.holders().stream().map(MemberId::node).anyMatch(this::runsOlderRelease)
                || own(partition.groupId())
                        .filter(copy -> copy.mayCampaign(copies, partition))
                        .isPresent();
    }
}
