/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A request to accept a loss")
class LossRequestTest {
    private static final long GROUP = 4;
    private static final int RECORDS = 4;

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final GivenUp givenUp = new GivenUp();
    private final DataDirectory directory =
            DataDirectory.open(disk, MachineDisk.DATA_DIRECTORY, SimulatedNode.CLUSTER_ID, 1, 1);
    private LogStore log = logWithSegmentForEachRecord();

    @AfterEach
    void close() {
        log.close();
        directory.close();
    }

    private LogStore open() {
        return LogStore.open(
                disk,
                directory.groupDirectory(GROUP),
                new StoreIdentity(SimulatedNode.CLUSTER_ID, 1, GROUP),
                new LogStoreConfig(64 << 10, 0, 4096),
                Runnable::run,
                new WriteBuffer(4096));
    }

    private LogStore logWithSegmentForEachRecord() {
        LogStore store = open();
        store.putHardState(new HardState(1, Optional.empty()));
        for (long offset = 0; offset < RECORDS; offset++) {
            store.sealActiveSegment();
            store.append(List.of(entryAt(offset)));
        }
        store.force();
        return store;
    }

    private static LogEntry entryAt(long offset) {
        return new LogEntry(new EntryId(1, offset + 1), EntryType.RECORDS, offset, 1, 1, Payload.wrap(new byte[200]));
    }

    private Path segmentOf(long offset) {
        return directory.groupDirectory(GROUP).resolve(String.format(Locale.ROOT, "%020d.log", offset + 1));
    }

    private void rot(long offset) {
        assertTrue(disk.rot(segmentOf(offset), MachineDisk.SEGMENT_HEADER_BYTES + 100, 1, 1));
        assertThrows(CorruptLogException.class, () -> log.read(offset + 1, offset + 1, 1));
        givenUp.onDamaged(GROUP);
    }

    private LossRequest ask() {
        return new LossRequest(disk, 1, GROUP, givenUp);
    }

    private void giveUp() {
        log.losses().giveUp(LossMarker::inPlaceOf, Map.of());
    }

    private List<Long> excusedOffsets() {
        return LongStream.rangeClosed(0, RECORDS)
                .filter(offset -> givenUp.mayHaveLostAt(GROUP, offset))
                .boxed()
                .toList();
    }

    private static Result<LostRecords> refusal(String message) {
        return new Result.Refused<>(Refusal.of(Refusal.Reason.CHANGE_REFUSED, message));
    }

    @ParameterizedTest(name = "the node crashes: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("excuses only the damaged record that it has replaced, if no answer tells that:")
    void unknownOutcome(boolean crashes) {
        rot(1);
        rot(2);
        LossRequest request = ask();
        giveUp();

        if (crashes) {
            request.onInterrupted();
        } else {
            request.onAnswer(refusal("the replica has stopped; the damaged records may have been given up already"));
        }

        assertEquals(List.of(1L), excusedOffsets());
        assertFalse(givenUp.mayHaveLostUpTo(GROUP, 0));
    }

    @Test
    @DisplayName("excuses a transaction that began while it was under way")
    void overtaken() {
        rot(1);
        LossRequest request = ask();
        long began = givenUp.moment();
        giveUp();

        request.onInterrupted();

        assertTrue(givenUp.mayHaveLostSince(GROUP, began));
    }

    @Test
    @DisplayName("excuses nothing if its node crashes before the log has changed")
    void crashBeforeChange() {
        rot(1);

        ask().onInterrupted();

        assertFalse(givenUp.mayHaveLost(GROUP));
    }

    @Test
    @DisplayName("excuses no record that a peer has put back")
    void repaired() {
        rot(1);
        LossRequest request = ask();
        log.repair(List.of(entryAt(1)));

        request.onInterrupted();

        assertFalse(givenUp.mayHaveLost(GROUP));
    }

    @Test
    @DisplayName("excuses nothing after a refusal that leaves no doubt")
    void refused() {
        rot(1);
        LossRequest request = ask();
        giveUp();

        request.onAnswer(refusal("node 2 has not answered"));
        request.onInterrupted();

        assertFalse(givenUp.mayHaveLost(GROUP));
    }

    @ParameterizedTest(name = "with substitutes: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("excuses no record before the lost end of a log:")
    void lostEnd(boolean hasSubstitutes) {
        log.close();
        disk.lose(segmentOf(RECORDS - 1));
        log = open();
        LossRequest request = ask();
        if (hasSubstitutes) {
            giveUp();
        } else {
            log.losses().giveUpEnd();
        }

        request.onInterrupted();

        assertEquals(hasSubstitutes ? List.of(3L, 4L) : List.of(), excusedOffsets());
        assertTrue(givenUp.mayHaveLostUpTo(GROUP, 3));
        assertFalse(givenUp.mayHaveLostUpTo(GROUP, 2));
    }

    @Test
    @DisplayName("must not answer with a record that was intact")
    void intactRecord() {
        rot(1);
        LossRequest truthful = ask();
        LossRequest greedy = ask();
        giveUp();

        truthful.onAnswer(new Result.Ok<>(new LostRecords(1, 2)));
        Violation found = assertThrows(Violation.class, () -> greedy.onAnswer(new Result.Ok<>(new LostRecords(1, 3))));

        assertEquals(Invariant.GIVEN_UP_ONLY_WHEN_LOST, found.invariant());
    }
}
