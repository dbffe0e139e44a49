/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.logstore.LostEntry;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.QueueSettings;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.door.Door;
import io.quorate.node.queues.admin.QueueLimits;
import io.quorate.node.queues.work.Receipt;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.group.FieldWriter;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.node.replication.queue.QueueCodec;
import io.quorate.node.replication.queue.QueueCommand;
import io.quorate.node.replication.queue.QueueCopy;
import io.quorate.node.replication.queue.QueueFigures.Totals;
import io.quorate.node.replication.queue.QueueRegistry;
import io.quorate.node.replication.queue.QueueRules;
import io.quorate.node.replication.queue.Row;
import io.quorate.node.replication.queue.Settlement.Action;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.MarkerCodec;
import io.quorate.node.replication.transaction.TransactionEnd;
import io.quorate.raft.Persist;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.Machine;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualTime;
import io.quorate.wire.RecordBatchBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

@DisplayName("The checker of queues")
class QueueCheckerTest {
    private static final TopicPartition JOBS = new TopicPartition("jobs", 0, 4);
    private static final String QUEUE = "mailer";
    private static final long EPOCH = 1;
    private static final long PRODUCER = 7;
    private static final int MIN_ROOM = 2;
    private static final int ROOM = 8;
    private static final int LOCK_MILLIS = 100;
    private static final QueueRules RULES = new QueueRules(LOCK_MILLIS, 100, 0, 0, 0, false, false);

    /** The first bytes of a partition's commands. */
    private static final int VERSION = 1;

    private static final int MARKER = 3;
    private static final int FOR_QUEUES = 4;

    private final VirtualTime time = new VirtualTime(new TraceHash());
    private final GivenUp givenUp = new GivenUp();
    private final QueueChecker checker = new QueueChecker(
            new QueueWorld(
                    time, List.of(), new Sightings(), new Timeline(false), true, List::of, topic -> false, givenUp),
            new QueueLimits(100, new QueueRegistry.Tuning(MIN_ROOM, 8, 50)),
            List.of(QUEUE));
    private final ReplicaObserver node = checker.newObserver(new Silent());
    private final Log registry = new Log(GroupName.METADATA.groupId());
    private final Log partition = new Log(JOBS.groupId());

    private static final class Silent implements Machine {
        @Override
        public void atDoor(Consumer<Door> request) {}

        @Override
        public void configure(QueueLimits limits, Supplier<ReplicaObserver> observers) {}
    }

    private final class Log {
        final long groupId;
        long term;
        long index;
        long nextOffset;

        Log(long groupId) {
            this.groupId = groupId;
        }

        void elect(long termsLater) {
            term += termsLater;
            apply(EntryType.NO_OP, 0, Payload.EMPTY);
        }

        void apply(EntryType type, int records, Payload payload) {
            LogEntry entry = new LogEntry(new EntryId(term, ++index), type, nextOffset, records, 1, payload);
            node.onPersist(groupId, new Persist(index, Optional.empty(), OptionalLong.empty(), List.of(entry)));
            node.onApplied(groupId, entry);
            nextOffset += records;
            time.runNext();
        }
    }

    @BeforeEach
    void defineQueue() {
        checker.partition(JOBS);
        registry.elect(1);
        partition.elect(1);
        commit(sync(EPOCH, ROOM, 1));
    }

    private void append() {
        RecordBatchBuilder batch = new RecordBatchBuilder(64);
        batch.append(1, null, ("at " + partition.nextOffset).getBytes(UTF_8));
        partition.apply(EntryType.RECORDS, 1, Payload.wrap(batch.build(PRODUCER, 0, partition.nextOffset)));
    }

    private void appendAborted(long number) {
        mark(new Marker.Begin("writer", new ProducerEpoch(PRODUCER, 0), number, false));
        append();
        mark(new Marker.End(new TransactionEnd(PRODUCER, number, false)));
    }

    private void mark(Marker marker) {
        FieldWriter out = new FieldWriter().number(VERSION).number(MARKER);
        MarkerCodec.write(out, marker);
        partition.apply(EntryType.COMMAND, 0, out.toPayload());
    }

    private void commit(QueueCommand... commands) {
        FieldWriter out = new FieldWriter().number(VERSION).number(FOR_QUEUES);
        partition.apply(
                EntryType.COMMAND, 0, QueueCodec.write(out, List.of(commands)).toPayload());
    }

    private QueueCommand sync(long epoch, int room, long grant) {
        return new QueueCommand.Sync(
                new QueueRegistry.Version(registry.term, registry.index),
                List.of(new QueueCopy(QUEUE, epoch, 0, 0, room, grant, RULES)));
    }

    private static QueueCommand take(long from, long to, Row... rows) {
        return new QueueCommand.Take(QUEUE, EPOCH, from, to, true, List.of(rows));
    }

    private static Row ready(long offset) {
        return Row.of(offset, 0, Row.State.READY, 1);
    }

    /** The first delivery of a record, in that generation. */
    private static Row locked(long offset, long generation) {
        return ready(offset).locked((generation << Integer.SIZE) + offset + 1, LOCK_MILLIS, false);
    }

    private Job deliver(Row locked, String value) {
        return checker.onDelivered(JOBS, new Receipt(JOBS.groupId(), locked.offset(), EPOCH, locked.lock()), value, 1);
    }

    /** Appends the next record, and lets a worker have it. */
    private Job lockNext() {
        long offset = partition.nextOffset;
        append();
        commit(take(offset, offset + 1, locked(offset, partition.term)));
        return deliver(locked(offset, partition.term), "at " + offset);
    }

    private void accept(Job job) {
        job.ask(Action.ACCEPT, -1);
        Row finished = Row.of(job.receipt.offset(), 0, Row.State.FINISHED, 0);
        commit(new QueueCommand.Update(QUEUE, EPOCH, Totals.NONE, List.of(finished)));
    }

    private void acceptLoss(long firstOffset, long nextOffset) {
        givenUp.onAccepted(JOBS.groupId(), new LostRecords(firstOffset, nextOffset));
        partition.elect(1);
    }

    /** Finishes the records 0 and 1. The loss then takes the acceptance of the second, and nothing else. */
    private List<Job> loseSecondAcceptance() {
        List<Job> jobs = List.of(lockNext(), lockNext());
        accept(jobs.get(0));
        append();
        accept(jobs.get(1));
        acceptLoss(3, 3);
        time.advanceTo(1_000_000);
        return jobs;
    }

    private void expectLeastRoom(long grant) {
        QueueDefinition.Pair pair = new QueueDefinition.Pair(JOBS.groupId(), EPOCH, 0, 0, 0, grant);
        checker.checkRoom(
                List.of(new QueueDefinition(
                        QUEUE, 1, 1, QueueSettings.DEFAULT, new TreeMap<>(Map.of(JOBS.topic(), List.of(pair))))),
                registry.term);
    }

    private static void assertBreaks(Invariant invariant, Executable check) {
        assertEquals(invariant, assertThrows(Violation.class, check).invariant());
    }

    // ---- breaks

    @Test
    @DisplayName("finds more room in a log than in the registry, although another partition has had a break")
    void breakElsewhere() {
        new Log(JOBS.groupId() + 1).elect(Breaks.JUMP);

        assertBreaks(Invariant.ROWS_FIT_THEIR_ROOM, () -> expectLeastRoom(2));
    }

    @Test
    @DisplayName("lets a break of the registry excuse a log's room only until the log has a new grant")
    void breakOfRegistry() {
        registry.elect(Breaks.JUMP);
        expectLeastRoom(2);

        commit(sync(EPOCH, ROOM, 2));

        assertBreaks(Invariant.ROWS_FIT_THEIR_ROOM, () -> expectLeastRoom(3));
    }

    @Test
    @DisplayName("lets a break of the partition excuse its room only until it has a new grant")
    void breakOfPartition() {
        partition.elect(Breaks.JUMP);
        commit(sync(EPOCH, ROOM, 1));
        expectLeastRoom(2);

        commit(sync(EPOCH, ROOM, 2));

        assertBreaks(Invariant.ROWS_FIT_THEIR_ROOM, () -> expectLeastRoom(3));
    }

    @Test
    @DisplayName("lets a break take room from rows, but finds a row that is added beyond that room later")
    void rowsAfterBreak() {
        for (int left = 4; left > 0; left--) {
            append();
        }
        commit(take(0, 2, ready(0), ready(1)));
        registry.elect(Breaks.JUMP);
        commit(sync(EPOCH, MIN_ROOM, 0), take(2, 3, ready(2)));

        assertBreaks(Invariant.ROWS_FIT_THEIR_ROOM, () -> commit(take(3, 4, ready(3))));
    }

    @Test
    @DisplayName("lets an ended epoch come back once for each break of the registry")
    void epochAfterBreak() {
        commit(sync(EPOCH + 1, ROOM, 1));
        registry.elect(Breaks.JUMP);
        commit(sync(EPOCH, ROOM, 1));
        commit(sync(EPOCH + 1, ROOM, 1));

        assertBreaks(Invariant.ACCEPTED_IS_FINAL, () -> commit(sync(EPOCH, ROOM, 1)));
    }

    @Test
    @DisplayName("finds an ended epoch that comes back after a break of the partition alone")
    void epochAfterBreakOfPartition() {
        commit(sync(EPOCH + 1, ROOM, 1));
        partition.elect(Breaks.JUMP);

        assertBreaks(Invariant.ACCEPTED_IS_FINAL, () -> commit(sync(EPOCH, ROOM, 1)));
    }

    /** Commits the records 0 and 1, and packs the first. A break then takes the commit, and the transaction is aborted. */
    private void loseCommitOfPackedRecord() {
        mark(new Marker.Begin("writer", new ProducerEpoch(PRODUCER, 0), 1, false));
        append();
        append();
        EntryId survivor = new EntryId(partition.term, partition.index);
        mark(new Marker.End(new TransactionEnd(PRODUCER, 1, true)));
        node.onBase(
                JOBS.groupId(),
                Manifest.NONE
                        .withPacks(List.of(), 1)
                        .successor(StepName.NONE, new EntryId(partition.term, partition.index)));
        node.onRestored(JOBS.groupId(), survivor);
        partition.index = survivor.index();
        partition.elect(Breaks.JUMP);
        mark(new Marker.End(new TransactionEnd(PRODUCER, 1, false)));
    }

    @Test
    @DisplayName(
            "lets a record be locked whose commit a break has taken, but only below the floor of a base that had the commit")
    void commitInBase() {
        loseCommitOfPackedRecord();

        commit(take(0, 1, locked(0, partition.term)));

        assertBreaks(Invariant.JOB_WAITS_ITS_TURN, () -> commit(take(1, 2, locked(1, partition.term))));
    }

    // ---- accepted losses

    @Test
    @DisplayName("lets a record come back whose acceptance is lost, but only in the first restatement")
    void lostAcceptance() {
        Job second = loseSecondAcceptance().get(1);
        commit(sync(EPOCH, ROOM, 1), take(0, 2, locked(1, 1)));
        second.ask(Action.RENEW, -1).run();
        accept(second);
        partition.elect(1);

        assertBreaks(Invariant.ACCEPTED_IS_FINAL, () -> commit(sync(EPOCH, ROOM, 1), take(0, 2, locked(1, 1))));
    }

    @Test
    @DisplayName("finds a record that comes back although the loss has spared its acceptance")
    void sparedAcceptance() {
        loseSecondAcceptance();

        assertBreaks(Invariant.ACCEPTED_IS_FINAL, () -> commit(sync(EPOCH, ROOM, 1), take(0, 2, locked(0, 1))));
    }

    @Test
    @DisplayName("finds a lock from after a loss that ends early, even if the lost offsets are unknown")
    void lockAfterLoss() {
        givenUp.onOnlyJournalLost(JOBS.groupId());
        partition.elect(1);
        commit(sync(EPOCH, ROOM, 1));
        lockNext();

        assertBreaks(
                Invariant.ONE_WORKER_AT_A_TIME,
                () -> commit(new QueueCommand.Update(QUEUE, EPOCH, Totals.NONE, List.of(ready(0)))));
    }

    @Test
    @DisplayName("lets a worker get an empty record only at a lost offset")
    void lostRecord() {
        append();
        append();
        acceptLoss(0, 1);
        commit(sync(EPOCH, ROOM, 1), take(0, 2, locked(0, 2), locked(1, 2)));

        deliver(locked(0, 2), "");

        assertBreaks(Invariant.READS_ARE_COMMITTED_PREFIX, () -> deliver(locked(1, 2), ""));
    }

    @Test
    @DisplayName("lets an aborted record be locked only if a loss has come since its transaction began")
    void lostAbort() {
        appendAborted(1);
        acceptLoss(1, 1);
        commit(sync(EPOCH, ROOM, 1), take(0, 1, locked(0, 2)));
        appendAborted(2);

        assertBreaks(Invariant.JOB_WAITS_ITS_TURN, () -> commit(take(1, 2, locked(1, 2))));
    }

    @Test
    @DisplayName(
            "lets an epoch go on from its progress if the loss has taken its end, and still finds a skipped record")
    void lostReset() {
        accept(lockNext());
        append();
        commit(sync(EPOCH + 1, ROOM, 1));
        acceptLoss(2, 2);

        commit(sync(EPOCH, ROOM, 1), take(0, 1));

        assertBreaks(Invariant.NO_JOB_VANISHES, () -> commit(take(1, 2)));
    }

    @Test
    @DisplayName("follows a log whose substitute has the id of a known entry, and more offsets")
    void lostEnd() {
        append();
        EntryId lost = new EntryId(partition.term, partition.index);
        node.onRestored(JOBS.groupId(), new EntryId(lost.term(), lost.index() - 1));
        node.onApplied(JOBS.groupId(), LossMarker.inPlaceOf(new LostEntry(lost, EntryType.RECORDS, 0, 3, 1)));
        time.runNext();
        partition.nextOffset = 3;
        acceptLoss(0, 3);

        assertEquals(3, checker.partition(JOBS).records().nextOffset());
    }
}
