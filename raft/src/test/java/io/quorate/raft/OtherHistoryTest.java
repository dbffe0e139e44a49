/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static io.quorate.raft.CoreFixture.CONFIG;
import static io.quorate.raft.CoreFixture.ELECTION_TIMEOUT;
import static io.quorate.raft.CoreFixture.N2;
import static io.quorate.raft.CoreFixture.append;
import static io.quorate.raft.CoreFixture.entry;
import static io.quorate.raft.CoreFixture.events;
import static io.quorate.raft.CoreFixture.heartbeat;
import static io.quorate.raft.CoreFixture.id;
import static io.quorate.raft.CoreFixture.persistAll;
import static io.quorate.raft.CoreFixture.sent;
import static io.quorate.raft.CoreFixture.tick;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.Payload;
import io.quorate.raft.log.SnapshotId;
import io.quorate.raft.message.AppendAccepted;
import io.quorate.raft.message.InstallSnapshot;
import io.quorate.raft.message.Message;
import io.quorate.raft.message.ReadIndexRequest;
import io.quorate.raft.message.ReadIndexResponse;
import io.quorate.raft.message.TimeoutNow;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("A member whose group has gone on from an older copy")
class OtherHistoryTest {
    private static final long TERM = 9;

    /** Has committed entries 1 to 5, all of term 1, and trimmed the first three. n2 leads. */
    private static RaftCore restored() {
        RaftCore core = CoreFixture.core(CONFIG, 3, new HardState(TERM, Optional.empty()), 1, 1, 1, 1, 1, 1);
        core.snapshotTaken(id(1, 5));
        core.prefixTrimmed(4);
        core.step(N2, heartbeat(TERM, 0));
        core.drain();
        return core;
    }

    private static InstallSnapshot snapshot(EntryId last) {
        GroupSnapshot snapshot =
                new GroupSnapshot(last, 0, Payload.EMPTY, CoreFixture.voters(3).encode());
        return new InstallSnapshot(
                TERM,
                SnapshotId.of(snapshot),
                0,
                snapshot.membership(),
                0,
                Payload.EMPTY,
                SnapshotId.checksumOf(Payload.EMPTY));
    }

    static Stream<Message> contradictions() {
        return Stream.of(
                append(TERM, id(1, 4), 0, entry(TERM, 5)),
                append(TERM, id(1, 3), 0, entry(1, 4), entry(TERM, 5), entry(TERM, 6)),
                append(TERM, id(TERM, 5), 0),
                append(TERM, id(1, 1), 0, entry(TERM, 2)),
                append(TERM, id(TERM, 2), 0),
                snapshot(id(TERM, 2)),
                snapshot(id(TERM, 5)));
    }

    @ParameterizedTest
    @MethodSource("contradictions")
    @DisplayName("reports a leader that lacks its committed entries, trimmed or not, and acknowledges nothing")
    void reports(Message message) {
        RaftCore core = restored();

        core.step(N2, message);

        Outputs outputs = core.drain();
        assertEquals(
                List.of(id(1, 5)),
                events(outputs, RaftEvent.HistoryContradicted.class).stream()
                        .map(RaftEvent.HistoryContradicted::own)
                        .toList());
        assertEquals(List.of(), outputs.sendNow());
        assertEquals(List.of(), outputs.sendAfterPersist());
        assertEquals(id(1, 6), core.lastEntry());
    }

    @Test
    @DisplayName("acknowledges only the entries that the leader has shown, although it has committed more")
    void acknowledgesOnlyCompared() {
        RaftCore core = restored();

        core.step(N2, append(TERM, id(1, 3), 0));

        assertEquals(List.of(new AppendAccepted(TERM, 3)), sent(core.drain().sendNow(), N2, AppendAccepted.class));
    }

    private static ReadOutcome readWithIndex(RaftCore core, long index) {
        core.readIndex(1);
        long readId =
                sent(core.drain().sendNow(), N2, ReadIndexRequest.class).get(0).readId();
        core.step(N2, new ReadIndexResponse(TERM, readId, true, index));
        return core.drain().reads().get(0);
    }

    @Test
    @DisplayName("grants no read from its committed entries before it has compared them")
    void readsOnlyCompared() {
        RaftCore core = restored();
        assertInstanceOf(ReadOutcome.Refused.class, readWithIndex(core, 4));

        core.step(N2, append(TERM, id(1, 5), 0));

        assertInstanceOf(ReadOutcome.Granted.class, readWithIndex(core, 5));
    }

    @Test
    @DisplayName("reports a second leader of the term that it leads")
    void secondLeader() {
        RaftCore core = CoreFixture.leader(1);

        core.step(N2, heartbeat(core.term(), 0));

        assertEquals(
                core.lastEntry(),
                events(core.drain(), RaftEvent.HistoryContradicted.class).get(0).own());
    }

    @Test
    @DisplayName("does not campaign while it copies its log anew, even where that log names it as the only voter")
    void copiesBeforeItCampaigns() {
        RaftCore core = CoreFixture.core(CONFIG, 1, new HardState(TERM, Optional.empty()));
        core.campaignOnlyWithEntryOf(TERM);
        core.step(N2, append(TERM, EntryId.NONE, 0, entry(1, 1)));
        persistAll(core);
        core.step(N2, new TimeoutNow(TERM));
        tick(core, 5 * ELECTION_TIMEOUT);
        assertEquals(TERM, core.term());

        core.step(N2, append(TERM, id(1, 1), 0, entry(TERM, 2)));
        tick(core, 2 * ELECTION_TIMEOUT);

        assertEquals(RaftCore.Role.CANDIDATE, core.role());
    }
}
