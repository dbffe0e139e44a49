/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.cluster.metadata.TopicState.PartitionState;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.quorum.Majority;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Says whether a restored replica of a partition must leave the election to other copies, which it may not hear, and warns of
 * such a wait. The restored registry has one history, so it is the arbiter:
 *
 * <ul>
 *   <li>A copy may <i>need a majority of the members</i> on which the registry has settled, to win or to commit. Any two such
 *       majorities have a common voter, so Raft decides between those copies.
 *   <li>Any other copy must hear all members first. It yields to one of the first kind that might win, since that one does not wait.
 * </ul>
 *
 * <p>Event loop only.
 */
final class RestoredPartitions {
    private static final String UNHEARD_WARNING = "restored partitions, unheard";
    private static final String HOPELESS_WARNING = "restored partitions, without voters";

    /** Nodes that run hear the registry a moment apart, and tell of no copy before. So a shorter wait gets no warning. */
    private static final int CALLS_BEFORE_WARNING = 10;

    /** The answer of a node about its replica. */
    enum Heard {
        /** The node is not heard, or is not ready to tell. */
        NOTHING,
        COPY,
        /** The node cannot show a copy, and waiting may not help: its log is damaged, its disk empty, or its release older. */
        NO_COPY_NOW,
        /** The node had given up the replica before it was copied. */
        NO_COPY_EVER
    }

    private final NodeContext context;
    /** Every copy waits for these nodes, because theirs may be newer. */
    private final Supplier<List<NodeId>> awaitedNodes;

    /** By group id: the nodes for which a held partition waits. */
    private final Map<Long, List<NodeId>> waiting = new TreeMap<>();

    /** By group id: the calls of {@link #warn} in a row at which the partition has waited. */
    private final Map<Long, Long> callsWaited = new TreeMap<>();

    /** The held partitions that only a recovery can help. */
    private final Set<Long> hopeless = new TreeSet<>();

    RestoredPartitions(NodeContext context, Supplier<List<NodeId>> awaitedNodes) {
        this.context = context;
        this.awaitedNodes = awaitedNodes;
    }

    /**
     * Decides for one replica, and notes the reason for {@link #warn}.
     *
     * @param partition as a current registry has it
     * @param others by member: the other copies that the registry runs, as far as they are known
     * @param heard by node: its answer in this round
     */
    boolean mustWait(
            PartitionState partition,
            RestoredCopy own,
            Map<NodeId, RestoredCopy> others,
            Function<NodeId, Heard> heard) {
        List<NodeId> nodes =
                partition.holders().stream().map(MemberId::node).distinct().toList();
        List<NodeId> unheard = nodes.stream()
                .filter(node -> heard.apply(node) == Heard.NOTHING)
                .toList();
        Predicate<NodeId> mayStart =
                voter -> partition.runs(voter) && heard.apply(MemberId.node(voter)) != Heard.NO_COPY_EVER;
        boolean mustWait = (!unheard.isEmpty() && !needsMajority(own, partition))
                || unheard.stream().anyMatch(awaitedNodes.get()::contains)
                || own.rivalBefore(others, other -> comesBefore(other, own, partition), mayStart)
                        .isPresent();

        waiting.remove(partition.groupId());
        hopeless.remove(partition.groupId());
        if (others.values().stream().allMatch(RestoredCopy::isHeld)) {
            if (mustWait && own.canCampaign() && !unheard.isEmpty()) {
                waiting.put(partition.groupId(), unheard);
            } else if (nodes.stream()
                            .map(heard)
                            .allMatch(answer -> answer == Heard.COPY || answer == Heard.NO_COPY_EVER)
                    && Stream.concat(Stream.of(own), others.values().stream())
                            .noneMatch(copy -> copy.mightWin(own, others, mayStart))) {
                hopeless.add(partition.groupId());
            }
        }
        return mustWait;
    }

    private static boolean comesBefore(RestoredCopy other, RestoredCopy own, PartitionState partition) {
        return other.isHeld() && needsMajority(other, partition) != needsMajority(own, partition)
                ? needsMajority(other, partition)
                : other.comesBefore(own, partition.placement());
    }

    /**
     * A voter that has left takes no part, so a majority of the voters consists of members. A voter from a later placement is the
     * exception, because the registry may give its tenure again. During a move, the registry does not know which voters decide.
     */
    private static boolean needsMajority(RestoredCopy copy, PartitionState partition) {
        Predicate<NodeId> isLater = voter -> MemberId.tenure(voter) > partition.placement();
        return partition.isSettled()
                && copy.membership().electorates().stream()
                        .anyMatch(voters -> Majority.of(voters.size())
                                        - voters.stream().filter(isLater).count()
                                >= Majority.of(partition.holders().size()));
    }

    /** Raises or clears the warnings. Call it regularly. */
    void warn(LongPredicate isHeld) {
        // The first leader may be on a side that this replica cannot compare with.
        Predicate<Long> isOver = groupId -> !isHeld.test(groupId)
                || context.registry()
                        .nameOf(groupId)
                        .flatMap(context.locator()::leaderOf)
                        .isPresent();
        waiting.keySet().removeIf(isOver);
        hopeless.removeIf(isOver);
        callsWaited.keySet().retainAll(waiting.keySet());
        waiting.keySet().forEach(groupId -> callsWaited.merge(groupId, 1L, Long::sum));
        Map<Long, List<NodeId>> lasting = new TreeMap<>(waiting);
        lasting.keySet().removeIf(groupId -> callsWaited.getOrDefault(groupId, 0L) <= CALLS_BEFORE_WARNING);
        List<Integer> nodes = lasting.values().stream()
                .flatMap(List::stream)
                .map(NodeId::value)
                .distinct()
                .sorted()
                .toList();
        warnOf(UNHEARD_WARNING, lasting.keySet(), names -> DirectoryAdvice.copiesUnheard(names, nodes));
        warnOf(HOPELESS_WARNING, hopeless, DirectoryAdvice::copiesWithoutVoters);
    }

    private void warnOf(String subject, Set<Long> groupIds, Function<List<String>, String> warning) {
        List<String> names = groupIds.stream()
                .flatMap(groupId -> context.registry().nameOf(groupId).stream())
                .map(GroupName::label)
                .toList();
        if (names.isEmpty()) {
            context.warnings().clear(subject);
        } else {
            context.warnings().raise(subject, warning.apply(names));
        }
    }
}
