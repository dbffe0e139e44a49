/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.Membership;
import io.quorate.raft.Persist;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.InstallSnapshot;
import io.quorate.raft.message.Message;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.model.DurableImages;
import io.quorate.sim.model.GroupModel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Checks the invariants of a cluster. The simulation reports each sent message, applied entry and answer to it at once.
 * It throws a {@link Violation} at the first event that breaks an invariant.
 */
public final class ClusterChecker {
    private final LostDisks disks;
    private final BooleanSupplier sampled;
    private final WireChecker wire;
    private final ClientHistory history = new ClientHistory();
    private final Map<Long, GroupOracle> groups = new TreeMap<>();
    private final Map<Long, List<NodeId>> voters = new TreeMap<>();
    private final Set<Long> gone = new TreeSet<>();
    private final Set<Long> coordinators = new TreeSet<>();
    private final Set<Long> writtenByNodes = new TreeSet<>();
    private boolean hasNodeRecords;
    private int stride = 1;
    private final Map<Long, GroupModel> models = new TreeMap<>();
    private TrimListener trims = (group, from, to) -> {};

    /** Listens for committed trims. */
    public interface TrimListener {
        /** The group's low-water mark has risen from {@code from} to {@code to}. */
        void onTrimmed(GroupOracle group, long from, long to);
    }

    /**
     * @param disks   the durable state of all members
     * @param sampled decides whether the next check also reads the disks, which is expensive
     */
    public ClusterChecker(DurableImages disks, BooleanSupplier sampled) {
        this.disks =
                new LostDisks((member, groupId) -> disks.of(member, groupId).map(image -> asWritten(groupId, image)));
        this.sampled = sampled;
        this.wire = new WireChecker(this.disks, sampled);
    }

    /** Shows the original entries instead of loss markers. */
    private DurableImages.Image asWritten(long groupId, DurableImages.Image image) {
        GroupOracle oracle = groups.get(groupId);
        return oracle == null || oracle.losses().isEmpty() ? image : new ImageAsWritten(image, oracle.losses());
    }

    /** The state that would survive a power failure now. */
    public DurableImages disks() {
        return disks;
    }

    /** Sets a listener that checks each trim. */
    public void whenTrimmed(TrimListener listener) {
        trims = listener;
    }

    public ClientHistory history() {
        return history;
    }

    /** Checks only the registry and every n-th group, to save memory. Clients must write to no other group. */
    public void sampleEvery(int groups) {
        stride = groups;
    }

    public boolean isSampled(long groupId) {
        return groupId % stride == 0;
    }

    private boolean isChecked(long groupId) {
        return isSampled(groupId) && !gone.contains(groupId);
    }

    /** Registers a group and its first replicas. */
    public void onGroup(long groupId, List<NodeId> replicas) {
        if (isSampled(groupId)) {
            voters.put(groupId, List.copyOf(replicas));
            oracle(groupId);
        }
    }

    /** Registers a Raft group that stores consumer groups or transactions. */
    public void onCoordinator(long groupId, List<NodeId> replicas) {
        coordinators.add(groupId);
        onGroup(groupId, replicas);
    }

    /** Notes that the nodes will write records of their own. */
    public void expectNodeRecords() {
        hasNodeRecords = true;
    }

    /** Registers a partition of the audit log, or one for dead letters. */
    public void onNodeRecords(long groupId, List<NodeId> replicas) {
        writtenByNodes.add(groupId);
        onGroup(groupId, replicas);
    }

    /** The committed batches of the audit log and of dead letters. */
    public List<LogEntry> nodeRecords() {
        return writtenByNodes.stream()
                .flatMap(groupId -> oracle(groupId).records().stream())
                .toList();
    }

    /** Such a partition may get records before it is registered. Clients write only to groups that are. */
    private boolean isWrittenByNodes(long groupId) {
        return writtenByNodes.contains(groupId) || (hasNodeRecords && !voters.containsKey(groupId));
    }

    public boolean isCoordinator(long groupId) {
        return coordinators.contains(groupId);
    }

    /** Whether the group's topic may have been deleted. */
    public boolean isGone(long groupId) {
        return gone.contains(groupId);
    }

    /** Stops checking a group, because a client is about to delete its topic. */
    public void onGroupGone(long groupId) {
        gone.add(groupId);
        voters.remove(groupId);
        groups.remove(groupId);
        models.remove(groupId);
    }

    public GroupOracle oracle(long groupId) {
        return groups.computeIfAbsent(groupId, GroupOracle::new);
    }

    /** How many keys the writers of a group use; 0 unless its topic may be compacted. */
    public int keysOf(long groupId) {
        return Optional.ofNullable(groups.get(groupId))
                .flatMap(GroupOracle::table)
                .map(TableOracle::keys)
                .orElse(0);
    }

    public Collection<GroupOracle> oracles() {
        return Collections.unmodifiableCollection(groups.values());
    }

    /** The voters in the group's latest committed membership. */
    public List<NodeId> replicas(long groupId) {
        List<NodeId> first = voters.getOrDefault(groupId, List.of());
        return first.isEmpty() || !models.containsKey(groupId)
                ? first
                : models.get(groupId).membership().voters();
    }

    /** The voters, and for the registry also the learners, which stay for good. */
    public List<NodeId> holders(long groupId) {
        return groupId == GroupName.METADATA.groupId() && models.containsKey(groupId)
                ? Stream.concat(replicas(groupId).stream(), models.get(groupId).membership().learners().stream())
                        .toList()
                : replicas(groupId);
    }

    public void onNodeStarted(NodeId node) {
        for (GroupOracle oracle : groups.values()) {
            oracle.onNodeStarted(node);
        }
    }

    /** Notes that a stopped node is about to get an empty disk. */
    public void onDiskLost(NodeId node) {
        oracles().forEach(oracle -> oracle.bases().onDiskLost(node));
        models.forEach((groupId, model) -> model.membersOn(node).forEach(member -> disks.onLost(member, groupId)));
        disks.onLost(node);
    }

    /** An operator asks for a node to be readmitted. */
    public void onReadmissionAsked(NodeId node) {
        disks.onReadmissionAsked(node);
    }

    /** Whether all voters on other nodes are intact, so that this node's disk may be lost. */
    public boolean isWholeWithout(NodeId node) {
        return models.entrySet().stream().allMatch(group -> {
            Membership committed = group.getValue().membership();
            return Stream.concat(committed.voters().stream(), committed.outgoing().stream())
                    .filter(member -> !MemberId.node(member).equals(node))
                    .allMatch(member -> disks.isThere(member, group.getKey()));
        });
    }

    /** A replica starts from the state on its disk. */
    public void onOpened(NodeId node, long groupId, Membership membership) {
        if (!isSampled(groupId)) {
            return;
        }
        disks.onOpened(node, groupId);
        wire.onOpened(node, groupId);
        if (isChecked(groupId)) {
            models.computeIfAbsent(groupId, id -> new GroupModel(id, membership))
                    .opened(node, membership, disks.of(node, groupId));
        }
    }

    /** A replica is in quarantine until its log is repaired. */
    public void onQuarantined(NodeId node, long groupId) {
        model(groupId).ifPresent(model -> model.quarantined(node));
        if (isChecked(groupId)) {
            oracle(groupId).bases().onSnapshotNeeded(node);
        }
    }

    public void onPersist(NodeId node, long groupId, Persist persist) {
        model(groupId).ifPresent(model -> {
            AcceptedLosses losses = oracle(groupId).losses();
            model.persist(node, losses.isEmpty() ? persist : losses.asWritten(persist));
        });
    }

    public void onHardStatePersisted(NodeId node, long groupId, long sequence) {
        model(groupId).ifPresent(model -> model.hardStatePersisted(node, sequence));
    }

    public void onPersisted(NodeId node, long groupId, long sequence) {
        model(groupId).ifPresent(model -> model.persisted(node, sequence));
    }

    /** The model of the group; empty if the group is unknown or deleted. */
    public Optional<GroupModel> model(long groupId) {
        return Optional.ofNullable(models.get(groupId));
    }

    public void onSend(NodeId from, NodeId to, long groupId, Message sent) {
        disks.requireMemory(from, groupId);
        if (isChecked(groupId)) {
            Message message = sent instanceof AppendRequest append
                    ? oracle(groupId).losses().asWritten(append)
                    : sent;
            if (sent instanceof InstallSnapshot) {
                oracle(groupId).bases().onSnapshotNeeded(to);
            }
            boolean hadOneVoter = model(groupId).filter(GroupModel::hadOneVoter).isPresent();
            wire.onSend(from, to, groupId, message, hadOneVoter);
            model(groupId).ifPresent(model -> model.send(from, to, message));
        }
    }

    public void onRaftEvent(NodeId node, long groupId, RaftEvent event) {
        if (isChecked(groupId)) {
            wire.onRaftEvent(node, groupId, event);
            if (event instanceof RaftEvent.SnapshotInstalled installed) {
                oracle(groupId).onInstalled(node, installed.last());
            }
        }
    }

    public void onApplied(NodeId node, long groupId, LogEntry found) {
        LogEntry entry = groups.containsKey(groupId) ? oracle(groupId).losses().asWritten(found) : found;
        if (!isChecked(groupId)) {
            // A deleted group may keep running on outdated nodes, but must take only batches that were sent to it.
            if (entry.type() == EntryType.RECORDS) {
                history.requireMeantFor(groupId, entry);
            }
            return;
        }
        model(groupId).ifPresent(model -> model.applied(node, entry));
        GroupOracle oracle = oracle(groupId);
        long keptFrom = oracle.lowWatermark();
        boolean first = oracle.onApplied(node, entry);
        if (oracle.lowWatermark() > keptFrom && !isWrittenByNodes(groupId)) {
            trims.onTrimmed(oracle, keptFrom, oracle.lowWatermark());
        }
        if (first && entry.type() == EntryType.RECORDS && !isWrittenByNodes(groupId)) {
            SentBatch batch = history.onCommitted(groupId, entry);
            oracle.transactions().ifPresent(transactions -> transactions.onBatch(batch, entry));
        }
        if (first && sampled.getAsBoolean()) {
            requireQuorumDurable(groupId, entry, "applied");
        }
    }

    /** A replica's state machine starts from a snapshot, or empty. */
    public void onRestored(NodeId node, long groupId, EntryId last) {
        if (isChecked(groupId)) {
            oracle(groupId).onRestored(node, last);
        }
    }

    public void onSnapshot(NodeId node, long groupId, EntryId last, Payload state) {
        if (isChecked(groupId)) {
            oracle(groupId).onSnapshot(node, last, state);
            wire.onSnapshot(groupId, last);
        }
    }

    /** @param isNew false if the replica has found the base on its disk */
    public void onBase(NodeId member, long groupId, Manifest base, boolean isNew) {
        if (isChecked(groupId)) {
            oracle(groupId).bases().onBase(member, base, isNew, replicas(groupId));
        }
    }

    /** A node tells a client that its batch is committed. */
    public void onAcknowledged(SentBatch batch, long baseOffset, long generation, boolean duplicate) {
        if (gone.contains(batch.groupId())) {
            return;
        }
        GroupOracle oracle = oracle(batch.groupId());
        int position = oracle.recordsPosition(baseOffset);
        require(
                position >= 0,
                Invariant.ACKNOWLEDGED_IS_IN_LOG,
                "%s is acknowledged at offset %d, where nothing is committed",
                batch,
                baseOffset);
        LogEntry entry = oracle.records().get(position);
        require(
                batch.isEncodedAs(entry.payload()),
                Invariant.ACKNOWLEDGED_IS_IN_LOG,
                "%s is acknowledged at offset %d, but the log has %s there",
                batch,
                baseOffset,
                entry);
        history.onAcknowledged(batch, entry, generation, duplicate);
        if (sampled.getAsBoolean()) {
            requireQuorumDurable(batch.groupId(), entry, "acknowledged");
        }
    }

    private void requireQuorumDurable(long groupId, LogEntry entry, String what) {
        List<NodeId> replicas = replicas(groupId);
        if (replicas.isEmpty()) {
            return;
        }
        List<NodeId> holders = new ArrayList<>();
        for (NodeId replica : replicas) {
            Optional<DurableImages.Image> image = disks.of(replica, groupId);
            Optional<LogEntry> durable = image.flatMap(found -> found.entry(entry.index()));
            // A replica that has trimmed the entry counts as holding it.
            if (image.isPresent() && image.get().firstIndex() > entry.index()
                    || durable.isPresent() && durable.get().equals(entry)) {
                holders.add(replica);
            }
        }
        require(
                holders.size() > replicas.size() / 2,
                Invariant.ACKNOWLEDGED_IS_QUORUM_DURABLE,
                "%s of group %d is %s, but among the replicas %s only %s have it on disk",
                entry,
                groupId,
                what,
                replicas,
                holders);
    }
}
