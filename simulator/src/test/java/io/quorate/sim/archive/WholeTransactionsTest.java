/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.internal.v1.StoredProducer;
import io.quorate.internal.v1.TransactionCommand;
import io.quorate.internal.v1.TransactionCommands;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.replication.group.FieldWriter;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.MarkerCodec;
import io.quorate.node.replication.transaction.TransactionEnd;
import io.quorate.node.transactions.api.TransactionApi;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The check of a restore whose partition has a commit that the coordinator lacks")
class WholeTransactionsTest {
    private static final int COORDINATOR = 1;
    private static final int PARTITION = 3;
    private static final long PRODUCER = 7;
    private static final List<GroupName> GROUPS = List.of(
            GroupName.METADATA,
            new GroupName(COORDINATOR, TransactionApi.TOPIC, 0),
            new GroupName(2, TransactionApi.TOPIC, 1),
            new GroupName(PARTITION, "orders", 0),
            new GroupName(4, "orders", 1));

    private final Map<Long, AppliedEntries> applied = new TreeMap<>();
    private long nowMillis;

    private AppliedEntries appliedIn(long groupId) {
        return applied.computeIfAbsent(groupId, AppliedEntries::new);
    }

    /** Returns its index. */
    private long append(long groupId, long jump, EntryType type, Payload payload) {
        EntryId last = appliedIn(groupId).last(any -> true);
        EntryId id = new EntryId(Math.max(1, last.term() + jump), last.index() + 1);
        LogEntry entry = new LogEntry(id, type, 0, 0, ++nowMillis, payload);
        appliedIn(groupId).onApplied(new AppliedEntries.Applied(entry, last, nowMillis));
        return id.index();
    }

    private void breakHistory(long groupId) {
        append(groupId, Breaks.JUMP, EntryType.NO_OP, Payload.EMPTY);
    }

    private long command(TransactionCommand.Builder command) {
        TransactionCommands all = TransactionCommands.newBuilder()
                .addCommands(command.setName("payments").setFreshId(PRODUCER))
                .build();
        return append(COORDINATOR, 0, EntryType.COMMAND, Payload.wrap(all.toByteArray()));
    }

    private void mark(Marker marker) {
        FieldWriter out = new FieldWriter().number(1).number(3);
        MarkerCodec.write(out, marker);
        append(PARTITION, 0, EntryType.COMMAND, out.toPayload());
    }

    private void tearTransaction() {
        command(TransactionCommand.newBuilder().setInit(TransactionCommand.Init.getDefaultInstance()));
        long number = command(TransactionCommand.newBuilder()
                .setEnlist(TransactionCommand.Enlist.newBuilder()
                        .setProducer(StoredProducer.newBuilder().setId(PRODUCER))
                        .addParticipants(PARTITION)));
        mark(new Marker.Begin("payments", new ProducerEpoch(PRODUCER, 0), number, false));
        mark(new Marker.End(new TransactionEnd(PRODUCER, number, true)));
    }

    private void check() {
        Map<GroupName, TrueLog> logs = new LinkedHashMap<>();
        GROUPS.forEach(group -> logs.put(group, appliedIn(group.groupId()).present()));
        new WholeTransactions(logs, logs, this::appliedIn, new Sightings()).check();
    }

    private void assertFound() {
        assertEquals(
                Invariant.RESTORED_TRANSACTION_IS_WHOLE,
                assertThrows(Violation.class, this::check).invariant());
    }

    @ParameterizedTest(name = "group {0}")
    @ValueSource(ints = {0, COORDINATOR, PARTITION})
    @DisplayName("takes it after a later break of the registry, its coordinator or its partition:")
    void laterBreak(int groupId) {
        tearTransaction();
        breakHistory(groupId);

        check();
    }

    @ParameterizedTest(name = "group {0}")
    @ValueSource(ints = {2, 4})
    @DisplayName("objects after a later break of a group that the transaction does not touch:")
    void otherGroup(int groupId) {
        tearTransaction();
        breakHistory(groupId);

        assertFound();
    }

    @ParameterizedTest(name = "group {0}")
    @ValueSource(ints = {0, COORDINATOR, PARTITION})
    @DisplayName("objects if the transaction began after the break:")
    void earlierBreak(int groupId) {
        breakHistory(groupId);
        tearTransaction();

        assertFound();
    }
}
