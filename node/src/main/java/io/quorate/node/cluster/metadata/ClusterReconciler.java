/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.metadata.NodeRecord.State;
import io.quorate.node.cluster.metadata.TopicState.PartitionState;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.Membership;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the cluster to the state that the registry describes. It runs on the metadata leader. It admits added nodes,
 * drains leaving nodes, updates the members of the metadata group, and records completed moves.
 *
 * <p>Every step follows from the registry and the statuses of the nodes, so a new leader continues the work. Only the
 * remaining moves of a rebalancing and the named successors of nodes are lost with the leader. Event loop only.
 */
final class ClusterReconciler {
    /** Draining and rebalancing wait while this many partitions move. An operator can still move single ones. */
    static final int MAX_MOVES = 4;

    private static final Logger LOG = LoggerFactory.getLogger(ClusterReconciler.class);
    private static final long BUSY_RETRY_MILLIS = 1_000;

    /** Proposes a change on this leader and reports its outcome. */
    interface Proposer extends BiConsumer<Change, Consumer<Outcome>> {}

    private final MetadataStateMachine registry;
    private final Replica replica;
    private final Peers peers;
    private final Function<NodeId, Optional<Long>> asking;
    private final Proposer proposer;

    /** The changes that the reconciler has proposed on its own and that have no outcome yet. */
    private final Set<Change> underWay = new LinkedHashSet<>();
    /** By group id: the highest placement version that the group's leader has reported as complete. */
    private final SortedMap<Long, Integer> settled = new TreeMap<>();

    private final SortedMap<NodeId, NodeId> successors = new TreeMap<>();
    private final ArrayDeque<Balance.Move> planned = new ArrayDeque<>();

    /** @param asking returns the disk id of a node that asks to be admitted */
    ClusterReconciler(
            MetadataStateMachine registry,
            Replica replica,
            Peers peers,
            Function<NodeId, Optional<Long>> asking,
            Proposer proposer) {
        this.registry = registry;
        this.replica = replica;
        this.peers = peers;
        this.asking = asking;
        this.proposer = proposer;
    }

    /** Called when a group's leader reports that the group has the members of this placement. */
    void onSettled(long groupId, int placement) {
        settled.merge(groupId, placement, Math::max);
    }

    /** Drops pending work. Called when this node gains or loses the leadership. */
    void forget() {
        underWay.clear();
        successors.clear();
        planned.clear();
    }

    /** Proposes the next steps. Call it regularly and after changes, but only on a leader that is up to date. */
    void run() {
        register();
        admitAddedNodes();
        settle();
        resize();
        drain();
        rebalance();
        changeMembers();
        raiseFeatureLevel();
    }

    private void propose(Change change) {
        if (underWay.add(change)) {
            proposer.accept(change, outcome -> underWay.remove(change));
        }
    }

    // ---- nodes

    /** Records the addresses from the statuses of the nodes, if they have changed. */
    private void register() {
        for (NodeId node : nodesOfMembers()) {
            Optional<Change.RegisterNode> reported = peers.toldOfItself(node);
            NodeRecord known = registry.nodes().get(node);
            boolean news = reported.isPresent()
                    && (known == null
                            || known.incarnation() == reported.get().incarnation()
                                    && known.isMember()
                                    && !(known.clientAddress()
                                                    .equals(reported.get().clientAddress())
                                            && known.peerAddress()
                                                    .equals(reported.get().peerAddress())));
            if (news) {
                propose(reported.get());
            }
        }
    }

    private Collection<NodeId> nodesOfMembers() {
        TreeSet<NodeId> nodes = new TreeSet<>();
        replica.core().membership().voters().forEach(member -> nodes.add(MemberId.node(member)));
        registry.nodes().values().stream().filter(NodeRecord::isMember).forEach(record -> nodes.add(record.node()));
        return nodes;
    }

    /**
     * Raises the feature level to the highest one that all members know. A node with an older release would stop at
     * that command. So the whole log must be applied first: an unapplied entry might admit such a node.
     */
    private void raiseFeatureLevel() {
        int known = nodesOfMembers().stream()
                .mapToInt(
                        node -> peers.takesPart(node) ? peers.featureLevel(node).orElse(0) : 0)
                .min()
                .orElse(0);
        if (known > registry.featureLevel()
                && replica.appliedIndex() == replica.core().lastIndex()) {
            propose(new Change.RaiseFeatureLevel(known));
        }
    }

    /** Returns a refusal if the node's release is too old for this cluster. */
    private Optional<Refusal> whyTooOld(NodeId node) {
        int needed = underWay.stream()
                .mapToInt(change -> change instanceof Change.RaiseFeatureLevel raise ? raise.level() : 0)
                .reduce(registry.featureLevel(), Math::max);
        int known = peers.featureLevel(node).orElse(0);
        return known >= needed
                ? Optional.empty()
                : Optional.of(Refusal.of(
                                Reason.CHANGE_REFUSED,
                                "node " + node.value() + " runs an older release: it knows features up to level "
                                        + known
                                        + ", the cluster uses level " + needed
                                        + "; start it with the release that the other nodes run")
                        .with("node", node.value()));
    }

    /** Admits the nodes that were added and now ask for admission. */
    private void admitAddedNodes() {
        for (NodeRecord record : registry.nodes().values()) {
            if (record.state() == State.ADDED && whyTooOld(record.node()).isEmpty()) {
                asking.apply(record.node())
                        .ifPresent(incarnation -> propose(new Change.AdmitNode(record.node(), incarnation)));
            }
        }
    }

    /** Makes the members of the metadata group match the admitted nodes. */
    private void changeMembers() {
        RaftCore core = replica.core();
        TreeSet<NodeId> wanted = new TreeSet<>();
        for (NodeId member : core.membership().voters()) {
            if (!registry.nodes().containsKey(MemberId.node(member))) {
                wanted.add(member);
            }
        }
        for (NodeRecord record : registry.nodes().values()) {
            NodeId member = MemberId.of(record.node(), record.admission());
            // A new node is left out while it is down, so that other changes do not wait for it.
            boolean isThere = core.membership().isMember(member) || peers.takesPart(record.node());
            boolean belongs = record.state() == State.ACTIVE || record.state() == State.LEAVING && holds(record.node());
            if (belongs && isThere) {
                wanted.add(member);
            }
        }
        Membership now = core.membership();
        if (!wanted.isEmpty() && !now.equals(new Membership(List.copyOf(wanted)))) {
            replica.changeMembership(new Membership(List.copyOf(wanted)));
        } else if (core.membershipAt(core.commitIndex()).equals(now)) {
            registry.nodes().values().stream()
                    .filter(record -> record.state() == State.LEAVING && !holds(record.node()))
                    .forEach(record -> propose(new Change.ChangeNodeState(record.node(), State.REMOVED)));
        }
    }

    private boolean holds(NodeId node) {
        return registry.allPartitions().stream()
                .anyMatch(partition -> partition.memberOn(node).isPresent());
    }

    // ---- replicas

    private void settle() {
        for (long groupId : List.copyOf(registry.movingGroups())) {
            int placement = registry.partition(groupId).orElseThrow().placement();
            if (settled.getOrDefault(groupId, -1) == placement) {
                propose(new Change.SettlePartition(groupId, placement));
            }
        }
        // Leaders repeat their reports, so only those of current moves are kept.
        settled.keySet().retainAll(registry.movingGroups());
    }

    /** Gives each partition the number of replicas of its topic. That of internal topics follows the cluster's size. */
    private void resize() {
        int ofInternal = MetadataLimits.groupsReplicationFactor(holders().size());
        TopicName.INTERNAL.forEach(name -> registry.topic(name).ifPresent(topic -> resize(topic, ofInternal)));
        registry.topicsToResize().forEach(topic -> resize(topic, topic.replicationFactor()));
    }

    private void resize(TopicState topic, int copies) {
        // An internal topic gets 0 if removals that came at the same time have made all nodes leave.
        if (copies == 0 || holders().stream().filter(peers::takesPart).count() < copies) {
            return;
        }
        Balance balance = null;
        for (PartitionState partition : topic.partitions()) {
            if (partition.target().size() != copies
                    && !isBegun(partition)
                    && (!partition.isSettled() || freeMoves() > 0 && hasQuorum(partition))) {
                balance = balance != null ? balance : balance();
                begin(balance.resize(partition, copies, peers::takesPart));
            }
        }
    }

    private boolean isBegun(PartitionState partition) {
        return underWay.stream()
                .anyMatch(
                        change -> change instanceof Change.MovePartition move && move.groupId() == partition.groupId());
    }

    /** A partition without a majority cannot finish a move, and would keep the others from theirs. */
    private boolean hasQuorum(PartitionState partition) {
        return partition.replicas().stream().filter(peers::takesPart).count()
                > partition.target().size() / 2;
    }

    private void drain() {
        if (registry.nodes().values().stream().noneMatch(record -> record.state() == State.LEAVING)) {
            return;
        }
        Balance balance = balance();
        long freeMoves = freeMoves();
        for (NodeRecord record : registry.nodes().values()) {
            if (record.state() != State.LEAVING) {
                continue;
            }
            for (PartitionState partition : registry.allPartitions()) {
                // A partition that is already moving ignores the limit. Its target may be dead, so the move might never
                // finish.
                if (partition.replicas().contains(record.node()) && (freeMoves > 0 || !partition.isSettled())) {
                    Optional<Balance.Move> move = balance.replace(
                            partition, record.node(), Optional.ofNullable(successors.get(record.node())));
                    move.ifPresent(this::begin);
                    freeMoves -= move.isPresent() ? 1 : 0;
                }
            }
        }
    }

    private void rebalance() {
        long freeMoves = freeMoves();
        while (!planned.isEmpty() && freeMoves > 0) {
            Balance.Move move = planned.poll();
            Optional<PartitionState> now = registry.partition(move.partition().groupId());
            if (now.isPresent()
                    && now.get().placement() == move.partition().placement()
                    && holders().containsAll(move.to())) {
                begin(move);
                freeMoves--;
            }
        }
    }

    private void begin(Balance.Move move) {
        propose(new Change.MovePartition(
                move.partition().groupId(), move.to(), move.partition().placement()));
    }

    /** Returns how many more moves may start now. */
    private long freeMoves() {
        long moving = registry.movingGroups().size();
        long begun = underWay.stream()
                .filter(change -> change instanceof Change.MovePartition)
                .count();
        return MAX_MOVES - moving - begun;
    }

    private Balance balance() {
        return new Balance(holders(), registry.allPartitions());
    }

    /** Nodes that may hold replicas. */
    List<NodeId> holders() {
        return nodesOfMembers().stream()
                .filter(node -> registry.nodes().get(node) == null
                        || registry.nodes().get(node).state() == State.ACTIVE)
                .toList();
    }

    // ---- requests of operators

    /** Starts an operator's change. Call it only on a leader that is up to date. */
    void change(ClusterChange change, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        if (change instanceof ClusterChange.AddNode add) {
            add(add, refused, accepted);
        } else if (change instanceof ClusterChange.ReadmitNode readmit) {
            readmit(readmit, refused, accepted);
        } else if (change instanceof ClusterChange.RemoveNode remove) {
            remove(remove.nodeId(), Optional.empty(), refused, accepted);
        } else if (change instanceof ClusterChange.ReplaceNode replace) {
            remove(replace.nodeId(), Optional.of(replace.by()), refused, accepted);
        } else if (change instanceof ClusterChange.MovePartition move) {
            move(move, refused, accepted);
        } else {
            rebalance((ClusterChange.Rebalance) change, accepted);
        }
    }

    private void propose(
            Change change, String done, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        proposer.accept(change, outcome -> {
            if (outcome instanceof Outcome.Refused failed) {
                refused.accept(failed.refusal());
            } else {
                accepted.accept(new ClusterChange.Accepted(done));
                if (replica.isReadyLeader()) {
                    run();
                }
            }
        });
    }

    /** Refuses, and puts the node's id into the metadata as docs/reference/errors.md promises. */
    private static void refuse(Consumer<Refusal> refused, Reason reason, int node, String message) {
        refused.accept(Refusal.of(reason, message).with("node", node));
    }

    private static Optional<NodeId> nodeId(int value, Consumer<Refusal> refused) {
        if (value < 1 || value > MemberId.MAX_NODE) {
            refused.accept(
                    Refusal.of(Reason.INVALID_ARGUMENT, "a node's id is 1 to " + MemberId.MAX_NODE + ", not " + value)
                            .with("field", "node_id"));
            return Optional.empty();
        }
        return Optional.of(new NodeId(value));
    }

    private void add(ClusterChange.AddNode add, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        Optional<NodeId> node = nodeId(add.nodeId(), refused);
        if (node.isEmpty()) {
            return;
        }
        if (registry.nodes().get(node.get()) == null && nodesOfMembers().contains(node.get())) {
            refuse(
                    refused,
                    Reason.CHANGE_REFUSED,
                    add.nodeId(),
                    "node " + add.nodeId() + " is a member of the cluster already");
            return;
        }
        propose(
                new Change.AddNode(node.get(), add.peerAddress()),
                "node " + add.nodeId() + " may join; start it with node.join on an empty directory, and add it to"
                        + " cluster.nodes on the other nodes, so that they found no second cluster after a lost disk",
                refused,
                accepted);
    }

    private void readmit(
            ClusterChange.ReadmitNode readmit, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        Optional<NodeId> node = nodeId(readmit.nodeId(), refused);
        if (node.isEmpty()) {
            return;
        }
        NodeRecord known = registry.nodes().get(node.get());
        if (known == null && !nodesOfMembers().contains(node.get())) {
            refused.accept(NodeTable.unknown(node.get()));
            return;
        }
        List<String> onlyCopies = OnlyCopies.on(node.get(), registry);
        Optional<Long> incarnation = asking.apply(node.get());
        if (incarnation.isEmpty()) {
            boolean isNeeded =
                    nodesOfMembers().contains(node.get()) && nodesOfMembers().size() <= 2;
            String advice = isNeeded
                    ? "keep that directory, since the cluster has no majority without it"
                    : "to make it a new member, "
                            + DirectoryAdvice.startAnew(readmit.nodeId(), DirectoryAdvice.ITS_DIRECTORY)
                            + DirectoryAdvice.onlyCopies(readmit.nodeId(), onlyCopies);
            refuse(
                    refused,
                    Reason.CHANGE_REFUSED,
                    readmit.nodeId(),
                    "node " + readmit.nodeId() + " does not ask to be readmitted: it is down, or it still has its data"
                            + " directory; " + advice);
            return;
        }
        Optional<Refusal> tooOld = whyTooOld(node.get());
        if (tooOld.isPresent()) {
            refused.accept(tooOld.get());
            return;
        }
        propose(
                new Change.AdmitNode(node.get(), incarnation.get()),
                "node " + readmit.nodeId() + " is a new member; its replicas are copied to it"
                        + DirectoryAdvice.onlyCopiesOfAsker(readmit.nodeId(), onlyCopies),
                refused,
                accepted);
    }

    private void remove(
            int nodeId, Optional<Integer> by, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        Optional<NodeId> node = nodeId(nodeId, refused);
        if (node.isEmpty()) {
            return;
        }
        NodeRecord known = registry.nodes().get(node.get());
        if (known == null) {
            refused.accept(NodeTable.unknown(node.get()));
            return;
        }
        if (known.state() == State.REMOVED) {
            accepted.accept(new ClusterChange.Accepted("node " + nodeId + " has already been removed"));
            return;
        }
        List<NodeId> rest = new ArrayList<>(holders());
        rest.remove(node.get());
        if (by.isPresent() && !rest.contains(new NodeId(Math.max(1, by.get())))) {
            refuse(
                    refused,
                    Reason.CHANGE_REFUSED,
                    by.get(),
                    "node " + by.get() + " cannot take the place of node " + nodeId
                            + ": it is not an active member of the cluster; add and start it first");
            return;
        }
        Optional<TopicState> tooWide = registry.topics().values().stream()
                .filter(topic -> !topic.isInternal())
                .filter(topic -> topic.replicationFactor() > rest.size() && known.state() != State.ADDED)
                .findFirst();
        if (tooWide.isPresent() || rest.isEmpty()) {
            String why = tooWide.map(topic -> "topic \"" + topic.name() + "\" has " + topic.replicationFactor()
                            + " replicas of each partition")
                    .orElse("it is the last one");
            refused.accept(Refusal.of(
                            Reason.NOT_ENOUGH_NODES,
                            "without node " + nodeId + " there are " + rest.size() + " nodes, but " + why
                                    + "; add a node first"
                                    + tooWide.filter(topic -> !rest.isEmpty())
                                            .map(topic -> ", or keep fewer replicas: `quorate topic alter "
                                                    + topic.name() + " --replicas "
                                                    + MetadataLimits.largestReplicationFactor(rest.size()) + "`")
                                            .orElse(""))
                    .with("nodes", rest.size())
                    .with(
                            "replication_factor",
                            tooWide.map(TopicState::replicationFactor).orElse(1)));
            return;
        }
        by.ifPresent(successor -> successors.put(node.get(), new NodeId(successor)));
        long held = registry.allPartitions().stream()
                .filter(partition -> partition.memberOn(node.get()).isPresent())
                .count();
        State next = known.state() == State.ADDED ? State.REMOVED : State.LEAVING;
        propose(
                new Change.ChangeNodeState(node.get(), next),
                next == State.REMOVED
                        ? "node " + nodeId + " may not join any more"
                        : "node " + nodeId + " leaves: its " + held + " replicas go to other nodes, " + MAX_MOVES
                                + " at a time",
                refused,
                accepted);
    }

    private void move(
            ClusterChange.MovePartition move, Consumer<Refusal> refused, Consumer<ClusterChange.Accepted> accepted) {
        Consumer<TopicState> onTopic = topic -> topic.findPartition(move.partition())
                .ifOkOrElse(partition -> move(move, topic, partition, refused, accepted), refused);
        registry.findTopic(move.topic()).ifOkOrElse(onTopic, refused);
    }

    private void move(
            ClusterChange.MovePartition move,
            TopicState topic,
            PartitionState partition,
            Consumer<Refusal> refused,
            Consumer<ClusterChange.Accepted> accepted) {
        TreeSet<NodeId> distinct = new TreeSet<>();
        List<NodeId> nodes = new ArrayList<>();
        for (int value : move.nodeIds()) {
            Optional<NodeId> node = nodeId(value, refused);
            if (node.isEmpty()) {
                return;
            }
            nodes.add(node.get());
            distinct.add(node.get());
        }
        if (distinct.size() != nodes.size() || nodes.size() != topic.replicationFactor()) {
            refused.accept(Refusal.of(
                            Reason.INVALID_ARGUMENT,
                            "the partition needs exactly " + topic.replicationFactor() + " different nodes, not "
                                    + move.nodeIds()
                                    + (topic.isInternal()
                                            ? ""
                                            : "; `quorate topic alter " + topic.name()
                                                    + " --replicas N` changes their number"))
                    .with("field", "node_ids"));
        } else if (!holders().containsAll(nodes)) {
            List<NodeId> absent = new ArrayList<>(nodes);
            absent.removeAll(holders());
            refuse(
                    refused,
                    Reason.UNKNOWN_NODE,
                    absent.get(0).value(),
                    "not active members of the cluster: "
                            + absent.stream().map(NodeId::value).toList());
        } else if (partition.replicas().equals(nodes)) {
            accepted.accept(new ClusterChange.Accepted("the replicas are already on these nodes, or moving to them"));
        } else {
            propose(
                    new Change.MovePartition(partition.groupId(), nodes, partition.placement()),
                    move.topic() + "/" + move.partition() + " moves from "
                            + partition.replicas().stream().map(NodeId::value).toList() + " to " + move.nodeIds(),
                    // The registry refuses by group id, but clients know only topics and partitions.
                    refusal ->
                            refused.accept(refusal.with("topic", move.topic()).with("partition", move.partition())),
                    accepted);
        }
    }

    static Refusal busy(PartitionState partition) {
        return Refusal.of(
                        Reason.CHANGE_REFUSED,
                        "the partition's replicas were moved meanwhile, to "
                                + partition.replicas().stream()
                                        .map(NodeId::value)
                                        .toList())
                .retryAfter(BUSY_RETRY_MILLIS);
    }

    private void rebalance(ClusterChange.Rebalance rebalance, Consumer<ClusterChange.Accepted> accepted) {
        List<Balance.Move> moves = balance().plan();
        List<ClusterChange.Move> reported = new ArrayList<>(moves.size());
        for (Balance.Move move : moves) {
            registry.nameOf(move.partition().groupId())
                    .ifPresent(name -> reported.add(new ClusterChange.Move(
                            name.topic(),
                            name.partition(),
                            move.partition().replicas().stream()
                                    .map(NodeId::value)
                                    .toList(),
                            move.to().stream().map(NodeId::value).toList())));
        }
        if (!rebalance.dryRun()) {
            planned.clear();
            planned.addAll(moves);
            LOG.info("rebalancing: {} partitions are moved, {} at a time", moves.size(), MAX_MOVES);
            run();
        }
        accepted.accept(new ClusterChange.Accepted(
                moves.isEmpty()
                        ? "the replicas are spread evenly already"
                        : moves.size() + (rebalance.dryRun() ? " partitions would move" : " partitions move") + ", "
                                + MAX_MOVES + " at a time",
                reported));
    }
}
