/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.ClusterSettings;
import io.quorate.node.api.ClusterView;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.group.StateMachine;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.replication.replica.ReadBarrier;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaListener;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Prng;
import io.quorate.raft.Proposal;
import io.quorate.raft.ProposeResult;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Runs the metadata group on this node. It holds the registry and, on the leader, proposes changes to it.
 *
 * <p>A change is checked twice: on arrival, for a quick answer, and by the state machine when it is applied. For
 * creating and deleting, only the state machine checks whether the topic exists. A leader that was replaced without
 * noticing would check against an outdated registry. Event loop only.
 */
public final class MetadataService implements ReplicaListener {
    /** How long a listing waits. Operators need it most when the metadata leader does not answer. */
    private static final long LISTING_MILLIS = 250;

    /** Follows the changes of the registry. Called on every node, on the event loop. */
    public interface Listener {
        /** Topics or nodes have changed; called once for any number of changes that were applied together. */
        void onRegistryChanged();

        void onTopicDeleted(TopicState topic);

        /**
         * The registry was loaded at the start or replaced by a snapshot. Earlier deletions may not be reported one by
         * one. Called before {@link #onRegistryChanged}.
         */
        void onRegistryRestored();
    }

    private final ClusterClock time;
    private final LeaderLocator locator;
    private final DiskSpace space;
    private final Prng prng;
    private final int maxTopicBatchBytes;
    private final Listener listener;
    private final MetadataStateMachine machine = new MetadataStateMachine(new Outcomes());
    private final Replica replica;
    private final ClusterReconciler reconciler;
    private final OperatorChanges operators;
    private final CatchUp catchUp;
    private final AccessConditions accessConditions;
    private final FeatureGate features;

    /** By request id: changes proposed by this leader that are not applied yet. */
    private final Map<Long, Consumer<Outcome>> proposed = new LinkedHashMap<>();
    /** Answers to applied changes. They are sent after the listener has seen the changes. */
    private final List<Runnable> answers = new ArrayList<>();

    private LongSupplier lowestGroupId = () -> 0;
    private boolean stopped;
    private boolean hasApplied;
    private boolean recovered;
    private boolean trimming;

    /**
     * @param asking returns the disk id of a node that asks to be admitted
     * @param snapshot the registry's snapshot on disk, if there is one
     * @param newReplica creates the registry's replica
     */
    public MetadataService(
            EventLoop loop,
            ClusterClock time,
            LeaderLocator locator,
            DiskSpace space,
            Peers peers,
            Function<NodeId, Optional<Long>> asking,
            Prng prng,
            int maxTopicBatchBytes,
            long replaceVoterAfterMillis,
            Optional<GroupSnapshot> snapshot,
            BiFunction<StateMachine, ReplicaListener, Replica> newReplica,
            Listener listener) {
        this.time = time;
        this.locator = locator;
        this.space = space;
        this.prng = prng;
        this.maxTopicBatchBytes = maxTopicBatchBytes;
        this.listener = listener;
        snapshot.ifPresent(machine::restore);
        this.replica = newReplica.apply(machine, this);
        RegistryMembers members = new RegistryMembers(machine, replica, peers, loop.clock(), replaceVoterAfterMillis);
        this.reconciler = new ClusterReconciler(machine, replica, peers, locator, members, asking, this::propose);
        this.features = new FeatureGate(machine, peers);
        this.operators = new OperatorChanges(machine, reconciler, features, asking, time::millis, this::propose);
        this.catchUp = new CatchUp(replica, loop);
        this.accessConditions = new AccessConditions(machine, replica, peers);
    }

    public MetadataStateMachine registry() {
        return machine;
    }

    /** As leader, this node skips the lower group ids before it proposes anything else. */
    public void startGroupIdsAt(LongSupplier lowest) {
        lowestGroupId = lowest;
    }

    public ClusterSettings settings() {
        return new ClusterSettings(
                machine.settings(),
                MetadataLimits.defaultReplicationFactor(reconciler.holders().size()));
    }

    public Replica replica() {
        return replica;
    }

    /** Returns the nodes that belong to the cluster, by id. */
    public Collection<NodeId> members() {
        return reconciler.nodesOfMembers();
    }

    public ClusterView.GroupView view() {
        return namesLostLeader() ? replica.view(0).withoutLeader() : replica.view(0);
    }

    /**
     * Whether the registry has caught up with the commit index, under a known leader, at least once since the start.
     */
    public boolean isRecovered() {
        noteRecovery();
        return recovered;
    }

    /**
     * Also runs outside {@link #onApplied}: the leader may be unknown then, and the next entry may not come for long.
     */
    private void noteRecovery() {
        RaftCore core = replica.core();
        recovered |= hasApplied && core.leader().isPresent() && replica.appliedIndex() >= core.commitIndex();
    }

    public boolean knowsLeader() {
        return replica.isRunning() && replica.core().leader().isPresent() && !namesLostLeader();
    }

    /** A learner never campaigns, so its replica goes on naming a leader that is gone or has lost its majority. */
    private boolean namesLostLeader() {
        RaftCore core = replica.core();
        return !core.membership().isVoter(core.self())
                && core.leader().isPresent()
                && (!locator.takesPart(MemberId.node(core.leader().get()))
                        || locator.noQuorum(GroupName.METADATA, core.membership())
                                .isPresent());
    }

    /** Returns the refusal for requests that arrive before the registry is recovered. */
    public Refusal notRecovered() {
        return replica.hasFailed() || replica.isQuarantined()
                ? PartitionRefusals.replicaFailed(GroupName.METADATA, replica.failure())
                : Refusal.of(Reason.NO_LEADER, "this node has not yet heard of the cluster's topics")
                        .retryAfter(20);
    }

    /** Shows the listener the registry from the snapshot on disk, which may be empty. Call it once, at the start. */
    public void begin() {
        listener.onRegistryRestored();
        listener.onRegistryChanged();
    }

    /**
     * Deletes the entries that a snapshot covers. Call it regularly. It does not wait for absent followers, because the
     * snapshot that they will get is small.
     */
    public void housekeep() {
        replica.housekeep();
        if (!trimming && replica.isRunning() && !replica.isBeingReplaced()) {
            trimming = true;
            replica.trim(Long.MAX_VALUE, deleted -> trimming = false);
        }
    }

    public void step(NodeId from, PeerMessage.ForGroup message) {
        if (replica.isMeant(message)) {
            replica.step(MemberId.of(from, message.fromStay()), message.message());
        }
    }

    public void disconnected(NodeId peer) {
        replica.disconnected(peer);
    }

    public void stop(Runnable onClosed) {
        stopped = true;
        abandon();
        replica.stop(onClosed);
    }

    // ---- changes

    /** Creates a topic. A value of 0 selects the default, and an even number of replicas is rounded up. */
    public void createTopic(
            String topic, int partitions, int replicationFactor, TopicSettings settings, Consumer<Outcome> answer) {
        planTopic(topic, partitions, replicationFactor, settings, this::whyNotLeading)
                .ifOkOrElse(
                        copies -> create(topic, partitions, copies, settings, answer),
                        why -> answer.accept(new Outcome.Refused(why)));
    }

    /** Checks a {@link #createTopic} against the registry of any node. Returns the number of replicas. */
    public Result<Integer> checkCreation(String topic, int partitions, int replicationFactor, TopicSettings settings) {
        return planTopic(topic, partitions, replicationFactor, settings, Optional::empty)
                .flatMap(copies -> machine.topic(topic).isPresent()
                        ? new Result.Refused<>(MetadataStateMachine.topicExists(topic))
                        : new Result.Ok<>(copies));
    }

    private Result<Integer> planTopic(
            String topic,
            int partitions,
            int replicationFactor,
            TopicSettings settings,
            Supplier<Optional<Refusal>> whyNotHere) {
        int nodes = reconciler.holders().size();
        int asked = replicationFactor != 0 ? replicationFactor : MetadataLimits.defaultReplicationFactor(nodes);
        int count = partitions != 0 ? partitions : 1;
        Optional<Refusal> refusal = TopicName.checkChangeable(topic)
                .or(() -> checkReplicationFactor(asked))
                .or(() -> checkMaxBatchBytes(settings.asChange()))
                .or(() -> checkAtLeastOne(count))
                .or(whyNotHere)
                // These come last, because the registry of a node that does not lead may be behind.
                .or(() -> features.whyTooLong(topic))
                .or(() -> EnoughNodes.forRequest(asked, nodes))
                .or(() -> whyNoPlace(topic, count, settings));
        return refusal.isPresent()
                ? new Result.Refused<>(refusal.get())
                : new Result.Ok<>(MetadataLimits.replicasFor(asked));
    }

    /** Creates a topic whose replication follows the size of the cluster. Only if its feature is on. */
    public void createInternalTopic(
            InternalTopic topic, int partitions, TopicSettings settings, Consumer<Outcome> answer) {
        int copies = MetadataLimits.groupsReplicationFactor(reconciler.holders().size());
        whyNotLeading()
                .or(() -> whyNoPlace(topic.topic(), partitions, settings))
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> create(topic.topic(), partitions, copies, settings, answer));
    }

    private Optional<Refusal> whyNoPlace(String topic, int partitions, TopicSettings settings) {
        return features.whyNotKnown(settings.asChange())
                .or(() -> reconciler.whyNoSuchZone(settings.asChange()))
                .or(() -> machine.tooManyToCreate(topic, partitions))
                .or(this::whyNoRoom);
    }

    private void create(String topic, int partitions, int copies, TopicSettings settings, Consumer<Outcome> answer) {
        List<List<NodeId>> placed = reconciler.place(Math.max(1, partitions), copies, settings);
        propose(new Change.CreateTopic(topic, copies, settings, placed), answer);
    }

    /**
     * @param groupId the expected group id of partition 0; 0 matches any
     * @param partitions the new number of partitions; 0 leaves it unchanged
     * @param replicationFactor the new number of replicas; 0 leaves it unchanged
     */
    public void alterTopic(
            String topic,
            long groupId,
            TopicSettings.Change settings,
            int partitions,
            int replicationFactor,
            Consumer<Outcome> answer) {
        Optional<Refusal> refusal = TopicName.checkChangeable(topic)
                .or(() -> checkMaxBatchBytes(settings))
                .or(() -> partitions == 0 ? Optional.empty() : checkAtLeastOne(partitions))
                .or(() -> replicationFactor == 0 ? Optional.empty() : checkReplicationFactor(replicationFactor))
                .or(this::whyNotLeading)
                .or(() -> partitions == 0 ? Optional.empty() : whyNoRoom());
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
        } else {
            whenUpToDate(
                    why -> answer.accept(new Outcome.Refused(why)),
                    () -> alterKnownTopic(topic, groupId, settings, partitions, replicationFactor, answer));
        }
    }

    private void alterKnownTopic(
            String topic,
            long groupId,
            TopicSettings.Change settings,
            int partitions,
            int replicationFactor,
            Consumer<Outcome> answer) {
        Optional<TopicState> existing = machine.topic(topic);
        if (existing.isEmpty()) {
            answer.accept(new Outcome.Refused(PartitionRefusals.unknownTopic(topic)));
            return;
        }
        Optional<Refusal> refusal = whyNotAltered(existing.get(), settings, partitions, replicationFactor);
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
            return;
        }
        int before = existing.get().partitions().size();
        int replicas = replicationFactor == 0 ? 0 : MetadataLimits.replicasFor(replicationFactor);
        List<List<NodeId>> added = reconciler.place(
                partitions == 0 ? 0 : partitions - before,
                replicas != 0 ? replicas : existing.get().replicationFactor(),
                settings.applyTo(existing.get().settings()));
        whyNotWidened(existing.get(), settings, added, replicas)
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> propose(
                                new Change.AlterTopic(topic, groupId, settings, before, added, replicas), answer));
    }

    private Optional<Refusal> whyNotWidened(
            TopicState topic, TopicSettings.Change settings, List<List<NodeId>> added, int replicas) {
        if (replicas <= topic.replicationFactor()) {
            return Optional.empty();
        }
        List<TopicState.PartitionState> partitions = new ArrayList<>(topic.partitions());
        added.forEach(nodes -> partitions.add(new TopicState.PartitionState(0, nodes)));
        Map<String, TopicState> after = new LinkedHashMap<>(machine.topics());
        after.put(topic.name(), new TopicState(topic.name(), replicas, settings.applyTo(topic.settings()), partitions));
        return reconciler.whyZoneOverflows(after.values(), reconciler.holders());
    }

    /** Checks an {@link #alterTopic} against the registry of any node. */
    public Optional<Refusal> whyNotAltered(
            TopicState topic, TopicSettings.Change settings, int partitions, int replicationFactor) {
        int before = topic.partitions().size();
        int added = partitions == 0 ? 0 : partitions - before;
        Optional<Refusal> wrongCount = added < 0
                ? Optional.of(invalid(
                        "partitions",
                        "topic \"" + topic.name() + "\" has " + before + (before == 1 ? " partition" : " partitions")
                                + "; their number can only grow, not become " + partitions))
                : machine.tooManyPartitions(before, added);
        int copies = replicationFactor != 0 ? replicationFactor : topic.replicationFactor();
        return wrongCount
                .or(() -> checkMaxBatchBytes(settings))
                .or(() -> features.whyNotKnown(settings))
                .or(() -> reconciler.whyNoSuchZone(settings))
                .or(() -> replicationFactor == 0
                        ? Optional.empty()
                        : features.whyNotOn(Feature.REPLICA_COUNT, "changes of the number of replicas"))
                .or(() -> replicationFactor == 0 && added == 0
                        ? Optional.empty()
                        : EnoughNodes.forRequest(copies, reconciler.holders().size()));
    }

    /** @param groupId the expected group id of partition 0; 0 matches any */
    public void deleteTopic(String topic, long groupId, Consumer<Outcome> answer) {
        Optional<Refusal> refusal = TopicName.checkChangeable(topic).or(this::whyNotLeading);
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
        } else {
            // Proposed even if the topic is unknown here: a leader that was replaced without noticing lacks new topics.
            propose(new Change.DeleteTopic(topic, groupId), answer);
        }
    }

    /**
     * Runs {@code change} once the registry here has every acknowledged change. A leader that was replaced without
     * noticing must not check a request against an outdated registry.
     */
    private void whenUpToDate(Consumer<Refusal> refused, Runnable change) {
        replica.awaitLinearizable(new ReadBarrier.Reader() {
            @Override
            public void onSafe() {
                change.run();
            }

            @Override
            public void onUnsafe() {
                refused.accept(whyNotLeading().orElseGet(() -> PartitionRefusals.readOvertaken(GroupName.METADATA)));
            }
        });
    }

    /**
     * Waits until the registry here has every change that any node acknowledged before this call.
     *
     * @param then receives true, or false if the metadata leader did not answer in time
     */
    public void whenCurrent(Consumer<Boolean> then) {
        catchUp.await(then);
    }

    /** Like {@link #whenCurrent(Consumer)}, for a caller that cannot wait as long as Raft does. */
    public void whenCurrent(long limitMillis, Consumer<Boolean> then) {
        catchUp.await(limitMillis, then);
    }

    /** Like {@link #whenCurrent(Consumer)}, for an answer that is better a little old than late. */
    public void whenCurrentOrLate(Runnable then) {
        whenCurrent(LISTING_MILLIS, current -> then.run());
    }

    /** Runs the {@link ClusterReconciler} if this node leads the metadata group. */
    public void keepUp() {
        if (replica.isReadyLeader()) {
            skipGroupIds();
            reconciler.run();
            accessConditions.missingProof().ifPresent(proof -> changeAccess(proof, outcome -> {}));
        }
    }

    /** Called when a group's leader reports that the group has the members of this placement. */
    public void onSettled(long groupId, int placement) {
        if (replica.isReadyLeader()) {
            reconciler.onSettled(groupId, placement);
        }
    }

    /**
     * Lets the leader look at the next moves that may be complete. Call it regularly.
     *
     * @param reported returns the placement that a partition's leader reports as complete
     */
    public void settleSome(ToIntFunction<TopicState.PartitionState> reported) {
        if (replica.isReadyLeader()) {
            reconciler.settleSome(reported);
        }
    }

    /** Starts a change that an operator has requested. */
    public void change(ClusterChange change, Consumer<Result<ClusterChange.Accepted>> answer) {
        Consumer<Refusal> refused = why -> answer.accept(new Result.Refused<>(why));
        Optional<Refusal> refusal = whyNotLeading();
        if (refusal.isPresent()) {
            refused.accept(refusal.get());
        } else {
            whenUpToDate(refused, () -> operators.start(change, answer));
        }
    }

    /** Changes users, tokens, rules, quotas or the security mode. */
    public void changeAccess(AccessChange change, Consumer<Outcome> answer) {
        whyNotLeading()
                .or(() -> accessConditions.whyNotNow(change))
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> propose(new Change.Access(change), answer));
    }

    private void skipGroupIds() {
        if (machine.nextGroupId() < lowestGroupId.getAsLong()) {
            append(new Change.Recover(lowestGroupId.getAsLong(), List.of(), List.of()), outcome -> {});
        }
    }

    private void propose(Change change, Consumer<Outcome> answer) {
        skipGroupIds();
        append(change, answer);
    }

    private void append(Change change, Consumer<Outcome> answer) {
        long requestId = prng.nextLong();
        ProposeResult result = replica.propose(new Proposal(
                EntryType.COMMAND,
                0,
                time.millis(),
                MetadataCodec.encode(new MetadataCodec.Command(requestId, change))));
        if (result instanceof ProposeResult.Admitted) {
            proposed.put(requestId, answer);
        } else if (result instanceof ProposeResult.Overloaded overloaded) {
            answer.accept(new Outcome.Refused(Refusal.of(
                            Reason.OVERLOADED,
                            "the metadata group has " + overloaded.uncommittedBytes()
                                    + " bytes that wait to be committed, which is its limit")
                    .retryAfter(50)));
        } else if (result instanceof ProposeResult.Transferring) {
            answer.accept(new Outcome.Refused(PartitionRefusals.handingOver(GroupName.METADATA)));
        } else {
            answer.accept(new Outcome.Refused(elsewhere()));
        }
    }

    // ---- checks

    private Optional<Refusal> whyNotLeading() {
        if (stopped) {
            return Optional.of(PartitionRefusals.shuttingDown());
        }
        if (replica.isReadyLeader()) {
            return locator.noQuorum(GroupName.METADATA, replica.core().membership());
        }
        return Optional.of(elsewhere());
    }

    /** New partitions need disk space for their logs. Other changes to topics are small and fit into the reserve. */
    private Optional<Refusal> whyNoRoom() {
        return space.isFull() ? Optional.of(PartitionRefusals.diskFull(space)) : Optional.empty();
    }

    private Refusal elsewhere() {
        if (replica.hasFailed() || replica.isQuarantined()) {
            return PartitionRefusals.replicaFailed(GroupName.METADATA, replica.failure());
        }
        if (replica.core().role() == RaftCore.Role.LEADER) {
            return Refusal.of(
                            Reason.NO_LEADER, "the metadata leader is recovering: it is still applying earlier entries")
                    .retryAfter(5);
        }
        return locator.elsewhere(GroupName.METADATA, replica.core().membership());
    }

    /** A small cluster says instead that it has too few nodes. */
    private Optional<Refusal> checkReplicationFactor(int replicationFactor) {
        if (replicationFactor > MetadataLimits.MAX_REPLICAS
                && reconciler.holders().size() > MetadataLimits.MAX_REPLICAS) {
            return Optional.of(invalid(
                    "replication_factor",
                    "a replication factor is at most " + MetadataLimits.MAX_REPLICAS + ", not " + replicationFactor));
        }
        return replicationFactor < 1
                ? Optional.of(
                        invalid("replication_factor", "a replication factor is at least 1, not " + replicationFactor))
                : Optional.empty();
    }

    private Optional<Refusal> checkMaxBatchBytes(TopicSettings.Change settings) {
        long maxBatchBytes = settings.get(TopicSetting.MAX_BATCH_BYTES).orElse(0L);
        return maxBatchBytes < 0 || maxBatchBytes > maxTopicBatchBytes
                ? Optional.of(invalid(
                        "max_batch_bytes",
                        "a topic's batch limit is 1 to " + maxTopicBatchBytes
                                + " bytes, or 0 for the cluster's limit; not " + maxBatchBytes
                                + "; for more, raise limits.max_batch_bytes on all nodes"))
                : Optional.empty();
    }

    private static Optional<Refusal> checkAtLeastOne(int partitions) {
        return partitions < 1
                ? Optional.of(invalid(
                        "partitions",
                        "a topic has 1 to " + MetadataLimits.MAX_PARTITIONS_PER_TOPIC + " partitions, not "
                                + Integer.toUnsignedString(partitions)))
                : Optional.empty();
    }

    private static Refusal invalid(String field, String message) {
        return Refusal.of(Reason.INVALID_ARGUMENT, message).with("field", field);
    }

    // ---- events of the replica

    private final class Outcomes implements MetadataStateMachine.Listener {
        @Override
        public void onOutcome(long requestId, Outcome outcome) {
            Consumer<Outcome> answer = proposed.remove(requestId);
            if (answer != null) {
                answers.add(() -> answer.accept(outcome));
            }
            if (outcome instanceof Outcome.TopicDeleted deleted) {
                listener.onTopicDeleted(deleted.topic());
            }
        }

        @Override
        public void onGone(TopicState topic) {
            listener.onTopicDeleted(topic);
        }
    }

    @Override
    public void onRestored() {
        listener.onRegistryRestored();
        onApplied(replica.appliedIndex());
    }

    @Override
    public void onApplied(long appliedIndex) {
        hasApplied = true;
        accessConditions.onApplied();
        noteRecovery();
        listener.onRegistryChanged();
        List<Runnable> due = List.copyOf(answers);
        answers.clear();
        due.forEach(Runnable::run);
        keepUp();
    }

    @Override
    public void onLeading(long term) {
        reconciler.forget();
        keepUp();
    }

    @Override
    public void onLeadershipLost(long term) {
        reconciler.forget();
        abandon();
    }

    @Override
    public void onFailed() {
        abandon();
    }

    private void abandon() {
        List<Consumer<Outcome>> open = List.copyOf(proposed.values());
        proposed.clear();
        for (Consumer<Outcome> answer : open) {
            answer.accept(new Outcome.Refused(Refusal.of(
                            Reason.LEADERSHIP_LOST,
                            "leadership of the metadata group ended before the outcome was known: the change may or may"
                                    + " not have been made; check before you repeat it")
                    .retryAfter(50)));
        }
    }
}
