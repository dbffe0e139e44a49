/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.LostEntry;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.raft.Prng;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import io.quorate.wire.RecordBatchBuilder;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The checkers of an operator's run")
class OperatorCheckersTest {
    private static final long GROUP = 4;
    private static final long AFTER_BREAK = 7 + Breaks.JUMP;

    private final UncheckedCluster cluster = new UncheckedCluster(
            new Prng(2), SimulationOptions.draw(new Prng(1), Set.of()), 3, 3, false, new Timeline(false));
    private final PartitionClients clients =
            new PartitionClients(new TopicPartition(KeyedRecords.topic(0), 0, GROUP), cluster.givenUp, new Prng(3));
    private final GroupReader group =
            new GroupReader(cluster, clients, new TransactionClients(cluster, false, List::of));

    private final Map<Payload, WrittenTransaction> transactions = new HashMap<>();

    private static StoredBatch batch(long offset, String... keys) {
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        for (String key : keys) {
            builder.append(1, key.getBytes(UTF_8), ("at " + offset).getBytes(UTF_8));
        }
        return new StoredBatch(offset, offset + keys.length, keys.length, 1, 1, Payload.wrap(builder.build(0, 0, 0)));
    }

    /** Three replicas give these answers in turns. A letter is a record, a dash a hidden one, and a star a lost one. Returns the last end. */
    private long compare(String answers) {
        Iterator<String> next = List.of(answers.split(" ")).iterator();
        return new CommittedReader(cluster, clients, transactions)
                .readAlike(3, replica -> readOf(next.next()))
                .marks()
                .highWatermark();
    }

    private static CommittedReader.Read readOf(String records) {
        List<StoredBatch> batches = IntStream.range(0, records.length())
                .filter(at -> records.charAt(at) != '-')
                .mapToObj(at -> records.charAt(at) == '*' ? loss(at) : batch(at, records.substring(at, at + 1)))
                .toList();
        return new CommittedReader.Read(batches, new ReadSpec.From.Latest(), new Marks(0, records.length(), 1, 1));
    }

    private static StoredBatch loss(long offset) {
        return PartitionLog.batchOf(
                LossMarker.inPlaceOf(new LostEntry(new EntryId(1, 1), EntryType.RECORDS, offset, 1, 1)));
    }

    private static void assertBreaks(Invariant invariant, Executable check) {
        assertEquals(invariant, assertThrows(Violation.class, check).invariant());
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"abc abc abc", "ab abc abc abc", "a ab abc abc abc"})
    @DisplayName("let an append commit between the reads of two replicas:")
    void lateAppend(String answers) {
        assertEquals(3, compare(answers));
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"ab ab abc ab", "ab abc ab", "ab abc abd", "ab abc abc ab-", "a- ab ab"})
    @DisplayName("find replicas that serve different committed records, also beyond the end of the first read:")
    void differentReplicas(String answers) {
        assertBreaks(Invariant.ALL_OR_NONE, () -> compare(answers));
    }

    @Test
    @DisplayName("excuse only the records that an accepted loss has replaced")
    void damageAlone() {
        clients.history().onDamage();
        cluster.givenUp.onDamaged(GROUP);
        assertBreaks(Invariant.ALL_OR_NONE, () -> compare("ab a* ab"));

        cluster.givenUp.onAccepted(GROUP, new LostRecords(1, 2));

        assertEquals(2, compare("ab a* ab"));
        assertBreaks(Invariant.ALL_OR_NONE, () -> compare("abc a*- abc"));
    }

    @Test
    @DisplayName("excuse a transaction only if a loss has come since it began")
    void lostMarker() {
        cluster.givenUp.onDamaged(GROUP);
        cluster.givenUp.onAccepted(GROUP, new LostRecords(0, 0));
        Payload record = batch(1, "b").payload();
        WrittenTransaction transaction = new WrittenTransaction("late", new ProducerEpoch(1, 0));
        transaction.parts.add(new WrittenTransaction.Part(clients, record, cluster.givenUp));
        transactions.put(record, transaction);
        assertBreaks(Invariant.ALL_OR_NONE, () -> compare("ab a- ab"));

        cluster.givenUp.onAccepted(GROUP, new LostRecords(0, 0));

        assertEquals(2, compare("ab a- ab"));
    }

    /** Begins a transaction with the record "b", in a partition of which a copy has rotted. */
    private void beginBesideDamage() {
        cluster.givenUp.onDamaged(GROUP);
        Payload record = batch(1, "b").payload();
        WrittenTransaction transaction = new WrittenTransaction("early", new ProducerEpoch(1, 0));
        transaction.parts.add(new WrittenTransaction.Part(clients, record, cluster.givenUp));
        transactions.put(record, transaction);
    }

    @Test
    @DisplayName("excuse nothing for a recovery of a damaged group, unless its plan announces a loss")
    void intactSurvivor() {
        beginBesideDamage();
        cluster.givenUp.onRecovery(Map.of());
        assertBreaks(Invariant.ALL_OR_NONE, () -> compare("ab a- ab"));
        assertFalse(cluster.givenUp.mayHaveLost(GROUP));

        cluster.givenUp.onRecovery(Map.of(GROUP, new LostRecords(0, 1)));

        assertEquals(2, compare("ab a- ab"));
    }

    @Test
    @DisplayName("let a damaged partition serve empty records only at offsets whose loss was accepted")
    void markerWithoutAcceptance() {
        cluster.givenUp.onDamaged(GROUP);
        assertBreaks(Invariant.GIVEN_UP_ONLY_WHEN_LOST, () -> clients.checkMarkers(List.of(loss(1))));

        cluster.givenUp.onAccepted(GROUP, new LostRecords(1, 2));

        clients.checkMarkers(List.of(batch(0, "a"), loss(1)));
        assertBreaks(Invariant.GIVEN_UP_ONLY_WHEN_LOST, () -> clients.checkMarkers(List.of(loss(2))));
    }

    private static StoredBatch record(long offset, long generation, String key) {
        return new StoredBatch(
                offset, offset + 1, 1, generation, 1, batch(offset, key).payload());
    }

    /** The reader's last record has offset 1, and compaction may remove it. */
    private StoredBatch readUpToOffset1(long generation) {
        StoredBatch last = record(1, generation, "key-1");
        clients.history().onAcknowledged(1, generation, last.payload());
        clients.history().onRead(last);
        clients.onSeen(List.of(record(0, generation, "a"), last));
        return last;
    }

    private void mayWarn(StoredBatch... log) {
        clients.checkWarning(true, List.of(log), log[log.length - 1].generation());
    }

    private void mustNotWarn(StoredBatch... log) {
        assertBreaks(Invariant.READER_IS_WARNED, () -> mayWarn(log));
    }

    @Test
    @DisplayName("excuse no warning of a reader that has seen nothing, or in a partition without a break")
    void warningWithoutBreak() {
        clients.history().onTrimAsked(2);
        mustNotWarn(record(2, AFTER_BREAK, "c"));

        readUpToOffset1(7);
        clients.history().goBackTo(new TreeMap<>());

        mustNotWarn(record(2, 8, "c"));
        mayWarn(record(2, AFTER_BREAK, "c"));
    }

    @Test
    @DisplayName("excuse no warning while the log has the reader's generation up to its offset")
    void warningAgainstLog() {
        StoredBatch last = readUpToOffset1(7);
        clients.history().goBackTo(new TreeMap<>());
        mayWarn(record(0, 7, "a"), record(1, AFTER_BREAK, "b"));

        clients.history().onTrimAsked(2);

        mustNotWarn(last, record(2, AFTER_BREAK, "c"));
        mustNotWarn(record(2, 7, "c"), record(3, AFTER_BREAK, "d"));
    }

    @Test
    @DisplayName("excuse the warning about a record that a break has kept only if that break is trimmed")
    void warningAboutKeptRecord() {
        readUpToOffset1(7);
        clients.history().goBackTo(clients.history().promised());
        mustNotWarn(record(0, 7, "a"), record(2, AFTER_BREAK, "key-1"));
        mustNotWarn(record(2, AFTER_BREAK, "key-1"));

        clients.history().onTrimAsked(2);

        mustNotWarn(record(2, 8, "c"), record(3, AFTER_BREAK, "d"));
        mayWarn(record(2, AFTER_BREAK, "c"));
    }

    @ParameterizedTest(name = "answered with generation {0}")
    @ValueSource(longs = {0, AFTER_BREAK})
    @DisplayName("excuse the warning about a record that a break has lost, and the writer has appended again:")
    void warningAboutRepeatedRecord(long answered) {
        StoredBatch last = readUpToOffset1(7);
        clients.history().goBackTo(new TreeMap<>());
        clients.history().onAcknowledged(1, answered, last.payload());

        mayWarn(record(0, 7, "a"), record(2, AFTER_BREAK, "key-1"));
    }

    @Test
    @DisplayName("excuse the warning about a record from after all breaks only if a loss may have taken it")
    void warningAfterBreak() {
        clients.history().goBackTo(new TreeMap<>());
        readUpToOffset1(AFTER_BREAK);
        clients.history().onTrimAsked(2);
        cluster.givenUp.onAccepted(GROUP, new LostRecords(0, 1));
        mustNotWarn(record(2, AFTER_BREAK + 1, "c"));

        cluster.givenUp.onAccepted(GROUP, new LostRecords(1, 2));

        mayWarn(record(2, AFTER_BREAK + 1, "c"));
    }

    @Test
    @DisplayName("demand the acknowledged records of the log that a recovery keeps, also behind the plan's safe offset")
    void recordsBehindDamage() {
        List<StoredBatch> written = List.of(batch(0, "a"), batch(1, "b"), batch(2, "c"), batch(3, "d"));
        PartitionHistory history = clients.history();
        written.forEach(each -> history.onAcknowledged(each.baseOffset(), 1, each.payload()));

        // The kept log has another attempt at offset 3.
        history.giveUp(
                new Plan.Group(new GroupName(GROUP, "topic", 0), Plan.Verdict.MAY_LACK, 1, 1),
                List.of(written.get(2), record(3, 2, "d")));

        history.checkKept(history.promised(), List.of(written.get(0), loss(1), written.get(2)), 0);
        assertBreaks(
                Invariant.ACKNOWLEDGED_IS_IN_LOG,
                () -> history.checkKept(history.promised(), List.of(written.get(0), loss(1)), 0));
    }

    @Test
    @DisplayName("let a group begin after a record only if a trim has covered it")
    void skippedStart() {
        List<StoredBatch> log = List.of(batch(0, "a"), batch(1, "b"), batch(2, "c"));
        group.process(new ReadSpec.From.Earliest(), log.subList(2, 3));
        clients.history().onTrimAsked(1);
        assertBreaks(Invariant.EVERY_RECORD_IS_CONSUMED, () -> group.check(3, log));

        clients.history().onTrimAsked(2);

        group.check(3, log);
    }

    @Test
    @DisplayName("let a group pass the latest value of a key only if a break may have taken its successor")
    void skippedValue() {
        List<StoredBatch> log = List.of(batch(0, "a"), batch(1, "key-1"), batch(2, "c"));
        clients.history().onAcknowledged(1, 1, log.get(1).payload());
        group.process(new ReadSpec.From.Earliest(), List.of(log.get(0), log.get(2)));
        assertBreaks(Invariant.EVERY_RECORD_IS_CONSUMED, () -> group.check(3, log));

        clients.history().goBackTo(clients.history().promised());

        group.check(3, log);
    }

    @Test
    @DisplayName("let a group pass a record that it has read as lost only if a later life has brought it back")
    void lostAndRestored() {
        List<StoredBatch> log = List.of(batch(0, "a"), batch(1, "b"), batch(2, "c"));
        group.process(new ReadSpec.From.Earliest(), List.of(log.get(0), loss(1)));
        assertBreaks(Invariant.EVERY_RECORD_IS_CONSUMED, () -> group.check(2, log));

        clients.history().goBackTo(clients.history().promised());

        group.check(2, log);
        assertBreaks(Invariant.EVERY_RECORD_IS_CONSUMED, () -> group.check(3, log));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @DisplayName("find nothing wrong with a move that waits for a full disk")
    void moveWaits(long seed) {
        MoveToSickNode.run(seed);
    }

    @Test
    @DisplayName("know a loss marker by its header, and not by its number of records")
    void markers() {
        LostEntry lost = new LostEntry(new EntryId(1, 1), EntryType.RECORDS, 0, 2, 1);

        assertTrue(KeyedRecords.isLoss(PartitionLog.batchOf(LossMarker.inPlaceOf(lost))));
        assertFalse(KeyedRecords.isLoss(batch(0, "a", "b")));
    }
}
