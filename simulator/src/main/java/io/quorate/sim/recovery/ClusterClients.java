/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.log.Payload;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.UncheckedNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** The writers, readers and consumer groups of all partitions that the cluster has had in any of its lives. */
final class ClusterClients {
    private static final int SAMPLED_RECORDS = 4;

    /** A deletion waits for up to two seconds until its topic is archived. */
    private static final int DELETION_MILLIS = 2_500;

    /** The records that were promised at some time, by partition and offset. */
    record Promises(Map<TopicPartition, SortedMap<Long, Payload>> records) {
        static final Promises NONE = new Promises(Map.of());
    }

    private record Users(PartitionClients clients, GroupReader group) {}

    private final UncheckedCluster cluster;
    private final TransactionClients transactions;
    private final SortedMap<TopicPartition, Users> all = new TreeMap<>();
    private final Map<Long, TopicPartition> byGroupId = new TreeMap<>();
    private final Set<String> deleted = new TreeSet<>();
    private long deletedByMillis;

    /** The partitions that the registry had at the last look. */
    private List<Users> present = List.of();

    ClusterClients(UncheckedCluster cluster, boolean transacts) {
        this.cluster = cluster;
        this.transactions = new TransactionClients(cluster, transacts, cluster::up);
    }

    /** Finds the partitions. A registry that is not current would lack some. */
    void discover() {
        if (cluster.leaderOf(GroupName.METADATA.groupId()).isEmpty()) {
            return;
        }
        List<Users> found = new ArrayList<>();
        for (TopicState topic : cluster.registry().orElseThrow().topics().values()) {
            for (int number = 0;
                    !topic.isInternal() && number < topic.partitions().size();
                    number++) {
                long groupId = topic.partitions().get(number).groupId();
                found.add(all.computeIfAbsent(new TopicPartition(topic.name(), number, groupId), this::newUsers));
            }
        }
        present = found;
    }

    private Users newUsers(TopicPartition partition) {
        TopicPartition earlier = byGroupId.put(partition.groupId(), partition);
        Violation.require(
                earlier == null,
                Invariant.GENERATION_NAMES_ONE_RECORD,
                "%s has the group id %d, which %s has had",
                partition,
                partition.groupId(),
                earlier);
        PartitionClients clients = new PartitionClients(partition, cluster.givenUp, cluster.prng.split());
        return new Users(clients, new GroupReader(cluster, clients, transactions));
    }

    List<PartitionClients> present() {
        return present.stream().map(Users::clients).toList();
    }

    List<PartitionClients> presentOf(String topic) {
        return present().stream()
                .filter(clients -> clients.partition().topic().equals(topic))
                .toList();
    }

    /** A partition of a restored topic takes over the promises of its source, and the excuses. */
    void onRestored(PartitionClients source, PartitionClients restored, Promises promises) {
        cluster.givenUp.onRestored(
                source.partition().groupId(), restored.partition().groupId());
        restored.history()
                .inherit(
                        source.history(),
                        Objects.requireNonNull(promises.records().get(source.partition())));
        transactions.onRestored(source, restored);
    }

    void onDeletionAsked(String topic) {
        deleted.add(topic);
        deletedByMillis = cluster.time.nowMillis() + DELETION_MILLIS;
    }

    boolean mayDeletionWaitForArchive() {
        return cluster.time.nowMillis() < deletedByMillis
                && present().stream()
                        .anyMatch(
                                clients -> deleted.contains(clients.partition().topic()));
    }

    /** Lets some clients send a request. */
    void work() {
        transactions.work(present());
        List<UncheckedNode> up = cluster.up();
        for (Users users : up.isEmpty() ? List.<Users>of() : present) {
            PartitionClients clients = users.clients();
            switch (cluster.prng.nextInt(16)) {
                case 0, 1, 2 -> cluster.atLeaders(clients.partition().groupId(), clients::write);
                case 3 -> cluster.any(up).onLoop(runtime -> clients.read(runtime.api()));
                case 4 -> sample(cluster.any(up), clients);
                case 5 -> users.group().poll();
                default -> {}
            }
        }
    }

    /** Reads a few of the later records from any replica. The history compares them with all other answers. */
    private void sample(UncheckedNode node, PartitionClients clients) {
        long offset = Math.max(0, clients.history().end() - cluster.prng.nextInt(8 * SAMPLED_RECORDS));
        ReadConsistency consistency =
                cluster.oneIn(2) ? ReadConsistency.LOCAL : ReadConsistency.LINEARIZABLE_ANY_REPLICA;
        node.onLoop(runtime -> clients.read(
                runtime.api(), new ReadSpec.From.Offset(offset), SAMPLED_RECORDS, consistency, read -> {}));
    }

    // ---- breaks

    Promises promises() {
        Map<TopicPartition, SortedMap<Long, Payload>> records = new TreeMap<>();
        all.forEach((partition, users) ->
                records.put(partition, users.clients().history().promised()));
        return new Promises(records);
    }

    /** A deletion during a backup removes the records from the later copies, even if a restore brings the topic back. */
    Promises withoutDeletedTopics(Promises promises) {
        Map<TopicPartition, SortedMap<Long, Payload>> records = new TreeMap<>(promises.records());
        records.keySet()
                .removeIf(partition -> deleted.contains(partition.topic()) && !present.contains(all.get(partition)));
        return new Promises(records);
    }

    void goBackTo(Promises promises) {
        all.forEach((partition, users) ->
                users.clients().history().goBackTo(promises.records().getOrDefault(partition, new TreeMap<>())));
    }

    /** The last break has torn no transaction, except in the topics that were deleted near it. */
    void expectWholeTransactions() {
        all.forEach((partition, users) -> {
            if (!deleted.contains(partition.topic())) {
                users.clients().history().onBreakKeptTransactions();
            }
        });
    }

    /** Those of the earlier promises that still hold. */
    Promises stillKept(Promises earlier) {
        Map<TopicPartition, SortedMap<Long, Payload>> records =
                new TreeMap<>(promises().records());
        records.forEach((partition, kept) -> kept.entrySet()
                .retainAll(earlier.records()
                        .getOrDefault(partition, new TreeMap<>())
                        .entrySet()));
        return withoutDeletedTopics(new Promises(records));
    }

    /** From now on, the clients expect only what the plan has promised. */
    void believe(Plan plan) {
        Map<Long, Plan.Group> planned = new TreeMap<>();
        plan.groups().forEach(group -> planned.put(group.name().groupId(), group));
        all.forEach((partition, users) -> {
            Plan.Group group = planned.get(partition.groupId());
            if (group != null) {
                users.clients().history().giveUp(group, List.of());
            } else if (plan.groups().get(0).verdict() != Plan.Verdict.COMPLETE) {
                users.clients().history().goBackTo(new TreeMap<>());
            }
        });
    }

    // ---- checks

    /** Checks all partitions of a cluster that is whole. */
    void check() {
        discover();
        all.forEach((partition, users) -> Violation.require(
                present.contains(users)
                        || deleted.contains(partition.topic())
                        || users.clients().history().promised().isEmpty(),
                Invariant.ACKNOWLEDGED_IS_IN_LOG,
                "%s has vanished with acknowledged records",
                partition));
        present.forEach(this::check);
        transactions.check(present(), cluster::holdersOf);
    }

    private void check(Users users) {
        PartitionClients clients = users.clients();
        awaitAppend(clients);
        List<Long> committed = new ArrayList<>();
        cluster.await("the offset of the group of " + clients.partition(), () -> {
            users.group().fetch(committed::add);
            cluster.pass(UncheckedCluster.STEP_MILLIS);
            return !committed.isEmpty();
        });
        List<StoredBatch> log = checkReplicas(clients);
        if (clients.horizon() > 0) {
            cluster.sightings.met(RareState.COMPACTED_TOPIC_CHECKED);
        }
        users.group().check(committed.get(0), log);
        if (clients.checkReader(cluster, log)) {
            cluster.sightings.met(RareState.READER_TOLD_OF_BREAK);
        }
    }

    List<StoredBatch> checkReplicas(PartitionClients clients) {
        return clients.checkReplicas(cluster);
    }

    void awaitAppend(PartitionClients clients) {
        long before = clients.acknowledged();
        cluster.await("an append to " + clients.partition(), () -> {
            cluster.atAll(clients::write);
            cluster.pass(UncheckedCluster.STEP_MILLIS);
            return clients.acknowledged() > before;
        });
    }

    long acknowledged() {
        return all.values().stream()
                .mapToLong(users -> users.clients().acknowledged())
                .sum();
    }
}
