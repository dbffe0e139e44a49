/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.groups.api.GroupApi;
import io.quorate.node.groups.api.OffsetApi;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A consumer group that reads one partition, and trusts its committed offset as a plain number. It remembers all records
 * that it has processed, in any life.
 */
final class GroupReader {
    private final UncheckedCluster cluster;
    private final PartitionClients clients;
    private final TransactionClients transactions;
    private final String group;

    /** Some clients commit the generation of their last record, and some do not. */
    private final boolean commitsGeneration;

    private final Set<Payload> processed = new LinkedHashSet<>();

    /** The offsets that a read has passed, because they were trimmed or compacted. */
    private record Hole(long from, StoredBatch next, int life, long moment) {}

    private final List<Hole> holes = new ArrayList<>();

    /** The offsets whose loss the group has read; {@link Hole#next} is the marker. */
    private final List<Hole> losses = new ArrayList<>();

    GroupReader(UncheckedCluster cluster, PartitionClients clients, TransactionClients transactions) {
        this.transactions = transactions;
        this.cluster = cluster;
        this.clients = clients;
        group = "readers-" + clients.partition().groupId();
        commitsGeneration = cluster.oneIn(2);
    }

    /** Fetches the offset, reads from there, and commits. */
    void poll() {
        fetch(offset -> read(offset == 0 ? new ReadSpec.From.Earliest() : new ReadSpec.From.Offset(offset)));
    }

    private void read(ReadSpec.From from) {
        cluster.atLeaders(
                clients.partition().groupId(),
                node -> clients.read(node, from, 0, ReadConsistency.LEADER, result -> {
                    if (result.isRefusedAs(Refusal.Reason.TRIMMED)) {
                        read(new ReadSpec.From.Earliest());
                    } else if (result instanceof Result.Ok<List<StoredBatch>> entries
                            && !entries.value().isEmpty()) {
                        process(from, entries.value());
                    }
                }));
    }

    void process(ReadSpec.From from, List<StoredBatch> entries) {
        long position = from instanceof ReadSpec.From.Offset at ? at.offset() : 0;
        for (StoredBatch entry : entries) {
            if (entry.baseOffset() > position && (position == 0 || clients.isCompacted())) {
                holes.add(new Hole(position, entry, clients.history().life(), cluster.givenUp.moment()));
            }
            if (KeyedRecords.isLoss(entry)) {
                losses.add(new Hole(position, entry, clients.history().life(), cluster.givenUp.moment()));
            }
            processed.add(entry.payload());
            position = entry.nextOffset();
        }
        commit(entries.get(entries.size() - 1));
    }

    private void commit(StoredBatch last) {
        OffsetApi.Offset offset = new OffsetApi.Offset(
                clients.partition(),
                last.nextOffset(),
                commitsGeneration ? (int) last.generation() : OffsetApi.NO_EPOCH,
                "");
        if (!transactions.stage(group, offset)) {
            atCoordinator(offsets -> offsets.replace(group, OffsetApi.Sender.NO_MEMBER, List.of(offset), answer -> {}));
        }
    }

    /** @param then gets the committed offset, or 0, if a coordinator answers and no offset is staged */
    void fetch(Consumer<Long> then) {
        atCoordinator(offsets -> offsets.fetch(
                group,
                OffsetApi.Sender.NO_MEMBER,
                Optional.of(Set.of(clients.partition().topic())),
                answer -> answer.ifOkOrElse(found -> onFetched(found, then), refusal -> {})));
    }

    private void onFetched(OffsetApi.Stable found, Consumer<Long> then) {
        found.offsets().forEach(transactions::onFetched);
        if (found.pending().isEmpty()) {
            then.accept(found.offsets().stream()
                    .filter(offset -> offset.partition().partition()
                            == clients.partition().partition())
                    .mapToLong(OffsetApi.Offset::offset)
                    .findFirst()
                    .orElse(0));
        }
    }

    private void atCoordinator(Consumer<OffsetApi> request) {
        cluster.atAll(node -> node.service(GroupApi.class)
                .ifOkOrElse(groups -> request.accept(groups.kafkaOffsets()), refusal -> {}));
    }

    /** A restore brings back a record if it loses the trim, or the record that replaced it. The group has passed it rightly. */
    private boolean wasGone(StoredBatch batch, List<StoredBatch> log) {
        return holes.stream()
                .filter(hole -> hole.from() <= batch.baseOffset()
                        && batch.baseOffset() < hole.next().baseOffset()
                        && batch.generation() <= hole.next().generation())
                .anyMatch(hole -> (hole.from() == 0
                                && batch.baseOffset() < clients.history().trimmedBelow())
                        || (KeyedRecords.sharedKeyOf(batch.payload()).isPresent()
                                && !wasLatestValue(batch, hole, log)));
    }

    /** The archive or an older copy may have a record that all replicas had lost. Then a later life has it again. */
    private boolean wasReadAsLost(StoredBatch batch) {
        return losses.stream()
                .anyMatch(loss -> loss.life() < clients.history().life()
                        && loss.from() <= batch.baseOffset()
                        && batch.nextOffset() <= loss.next().nextOffset()
                        && !Breaks.lieBetween(loss.next().generation(), batch.generation()));
    }

    /** Whether no replica could drop the record when the group passed it. After a later break or loss, the log does not tell. */
    private boolean wasLatestValue(StoredBatch batch, Hole hole, List<StoredBatch> log) {
        return hole.life() == clients.history().life()
                && !cluster.givenUp.mayHaveLostSince(clients.partition().groupId(), hole.moment())
                && !transactions.hasWritten(batch.payload())
                && !TableOracle.recordsOf(batch).get(0).isTombstone()
                && !KeyedRecords.mayBeGone(batch.baseOffset(), batch.payload(), log, 0);
    }

    /** @param log read after the offset was fetched */
    void check(long committed, List<StoredBatch> log) {
        for (StoredBatch entry : log) {
            Violation.require(
                    entry.baseOffset() >= committed
                            || processed.contains(entry.payload())
                            || KeyedRecords.isLoss(entry)
                            || wasGone(entry, log)
                            || wasReadAsLost(entry),
                    Invariant.EVERY_RECORD_IS_CONSUMED,
                    "the group of %s has the offset %d, but has not processed the record at %d",
                    clients.partition(),
                    committed,
                    entry.baseOffset());
        }
    }
}
