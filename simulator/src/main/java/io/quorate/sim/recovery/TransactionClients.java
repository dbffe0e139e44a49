/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.groups.api.OffsetApi;
import io.quorate.raft.log.Payload;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.UncheckedNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The transactional writers and committed readers of a run. A break may tear a transaction, but these rules hold:
 *
 * <ul>
 *   <li>A record is read only if its writer has asked for the commit, and the same goes for a staged offset.
 *   <li>A transaction that began after the last break is whole, and has the outcome that its writer was told.
 *   <li>A committed record stays visible if its partition keeps a record from after the commit.
 *   <li>A restore from the archive tears none.
 *   <li>Every transaction ends in every partition.
 * </ul>
 */
final class TransactionClients {

    private static final int WRITERS = 2;
    private static final int PARTS_MAX = 3;

    private final UncheckedCluster cluster;
    private final Supplier<List<UncheckedNode>> reachable;
    private final List<TransactionalWriter> writers = new ArrayList<>();
    private final Map<TopicPartition, CommittedReader> readers = new TreeMap<>();
    private final Map<String, WrittenTransaction> byLabel = new LinkedHashMap<>();
    private final Map<Payload, WrittenTransaction> byRecord = new LinkedHashMap<>();

    /** The lasting records that committed readers have got at the last check. */
    private final Map<TopicPartition, Set<Payload>> visible = new TreeMap<>();

    private List<PartitionClients> present = List.of();

    /** @param isOn otherwise these clients do nothing */
    TransactionClients(UncheckedCluster cluster, boolean isOn, Supplier<List<UncheckedNode>> reachable) {
        this.cluster = cluster;
        this.reachable = reachable;
        for (int number = 0; isOn && number < WRITERS; number++) {
            writers.add(new TransactionalWriter(
                    "writer" + number,
                    cluster.prng.split(),
                    request -> reachable.get().forEach(node -> node.onLoop(runtime -> request.accept(runtime.api()))),
                    this::begin));
        }
    }

    private WrittenTransaction begin(String label, ProducerEpoch producer) {
        WrittenTransaction transaction = new WrittenTransaction(label, producer);
        for (PartitionClients target :
                cluster.some(1 + cluster.prng.nextInt(Math.min(PARTS_MAX, present.size())), present)) {
            Payload batch = KeyedRecords.inTransaction(
                    producer, label + " in " + target.partition(), target.isCompacted(), cluster.prng);
            transaction.parts.add(new WrittenTransaction.Part(target, batch, cluster.givenUp));
            byRecord.put(batch, transaction);
        }
        byLabel.put(label, transaction);
        return transaction;
    }

    private CommittedReader readerOf(PartitionClients clients) {
        return readers.computeIfAbsent(clients.partition(), first -> new CommittedReader(cluster, clients, byRecord));
    }

    /** Lets some clients send a request. */
    void work(List<PartitionClients> partitions) {
        if (writers.isEmpty() || partitions.isEmpty() || reachable.get().isEmpty()) {
            return;
        }
        present = partitions;
        writers.stream().filter(writer -> cluster.oneIn(2)).forEach(TransactionalWriter::step);
        for (PartitionClients clients : partitions) {
            if (cluster.oneIn(6)) {
                cluster.any(reachable.get()).onLoop(runtime -> readerOf(clients).poll(runtime.api()));
            }
        }
    }

    /** Returns false if no transaction has taken the offset. */
    boolean stage(String group, OffsetApi.Offset offset) {
        return writers.stream().anyMatch(writer -> writer.stage(group, offset));
    }

    /** A restored partition must keep the commits that its source has shown at the last check. */
    void onRestored(PartitionClients source, PartitionClients restored) {
        Set<Payload> committed = visible.getOrDefault(source.partition(), Set.of());
        byLabel.values().stream()
                .flatMap(transaction -> transaction.parts.stream())
                .filter(part -> committed.contains(part.batch))
                .forEach(part -> restored.history().onAcknowledged(part.offset, 0, part.batch));
    }

    boolean hasWritten(Payload batch) {
        return byRecord.containsKey(batch);
    }

    void onFetched(OffsetApi.Offset offset) {
        WrittenTransaction transaction = byLabel.get(offset.text());
        if (transaction != null) {
            cluster.sightings.met(RareState.STAGED_OFFSET_FETCHED);
            Violation.require(
                    transaction.isCommitAsked,
                    Invariant.ALL_OR_NONE,
                    "a group has %s, but nobody has asked to commit %s",
                    offset,
                    transaction);
        }
    }

    /** Checks a cluster that is whole. */
    void check(List<PartitionClients> partitions, Function<TopicPartition, List<UncheckedNode>> holders) {
        if (writers.isEmpty()) {
            return;
        }
        partitions.forEach(clients -> readerOf(clients).awaitStable(holders.apply(clients.partition())));
        visible.clear();
        partitions.forEach(clients ->
                visible.put(clients.partition(), readerOf(clients).check(holders.apply(clients.partition()))));
        byLabel.values().stream().filter(each -> each.isCommitAsked).forEach(this::check);
    }

    private void check(WrittenTransaction transaction) {
        Map<TopicPartition, Boolean> outcomes = new TreeMap<>();
        Map<TopicPartition, Boolean> restored = new TreeMap<>();
        for (WrittenTransaction.Part part : transaction.parts) {
            PartitionHistory history = part.target.history();
            Set<Payload> records = visible.get(part.target.partition());
            if (records == null
                    || part.mayLackMarker()
                    || !readerOf(part.target).lasts(part.offset, part.batch)) {
                continue;
            }
            if (part.isBeforeRestore()) {
                restored.put(part.target.partition(), records.contains(part.batch));
            }
            if (!part.isNearBreak()) {
                outcomes.put(part.target.partition(), records.contains(part.batch));
            } else if (history.keepsCommitOf(part.batch)) {
                cluster.sightings.met(RareState.COMMIT_KEPT_THROUGH_BREAK);
                Violation.require(
                        records.contains(part.batch),
                        Invariant.ALL_COMMITTED_IS_READ,
                        "%s has kept the commit of %s, but hides its record at offset %d",
                        part.target.partition(),
                        transaction,
                        part.offset);
            }
        }
        Violation.require(
                !(restored.containsValue(true) && restored.containsValue(false)),
                Invariant.RESTORED_TRANSACTION_IS_WHOLE,
                "after a restore, the records of %s are visible so: %s",
                transaction,
                restored);
        if (outcomes.size() > 1) {
            cluster.sightings.met(RareState.TRANSACTION_FOUND_WHOLE);
        }
        boolean expected = transaction.isCommitted.orElse(outcomes.containsValue(true));
        Violation.require(
                !outcomes.containsValue(!expected),
                Invariant.ALL_OR_NONE,
                "the writer was told %s of the commit of %s, and its records are visible so: %s",
                transaction.isCommitted,
                transaction,
                outcomes);
    }
}
