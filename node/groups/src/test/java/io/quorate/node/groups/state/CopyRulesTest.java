/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import static io.quorate.node.groups.state.AppliedGroups.GROUP;
import static io.quorate.node.groups.state.AppliedGroups.profile;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.OpenTransaction;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.groups.api.CopiedOffsets.Stamp;
import io.quorate.node.groups.api.OffsetApi.Sender;
import io.quorate.node.groups.state.Command.NewOffset;
import io.quorate.raft.log.Payload;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A copy of a group's offsets")
class CopyRulesTest {
    private static final Command END = new Command.EndHold(GROUP, List.of(1L, 2L));

    private final AppliedGroups state =
            new AppliedGroups(true).within(Usage.Capacity.LARGE).widen();

    private static Command copy(long term, long round, long offset, long... partitions) {
        return new Command.Copy(
                GROUP,
                new Stamp(term, round),
                Arrays.stream(partitions)
                        .mapToObj(id -> new NewOffset(id, offset, 0, "at " + offset))
                        .toList());
    }

    private long offset(long partition) {
        return state.group().offsets().get(partition).offset();
    }

    static List<Command> uses() {
        Command commit = AppliedGroups.commit("", 0, 1, 50, 0);
        List<NewOffset> start = List.of(new NewOffset(1, 0, 0, ""));
        return List.of(
                new Command.Join(GROUP, profile("a", "")),
                new Command.Subscribe(GROUP, profile("a", ""), Subscription.NONE, 0),
                new Command.ClassicJoin(
                        GROUP,
                        profile("a", ""),
                        false,
                        "consumer",
                        List.of(new Round.Protocol("range", Payload.utf8("in")))),
                commit,
                new Command.Replace(GROUP, Sender.NO_MEMBER, List.of(new Command.LastOffset(1, 50, -1, ""))),
                new Command.Stage(new OpenTransaction("t", new ProducerEpoch(1, 0), 1, 0, 0), commit),
                new Command.Reset(GROUP, start),
                new Command.Reset(GROUP, start, List.of("orders")),
                new Command.DeleteOffsets(GROUP, 0, List.of("orders"), List.of(1L)));
    }

    @ParameterizedTest
    @MethodSource("uses")
    @DisplayName("keeps each use by a client out until the hold ends, and is refused after that use")
    void held(Command use) {
        state.accepts(copy(1, 1, 10, 1));
        state.refuses(Reason.TOPIC_LINKED, use);

        state.accepts(END);
        state.accepts(use);

        state.refuses(Reason.GROUP_CONFLICT, copy(9, 9, 20, 1));
    }

    @Test
    @DisplayName("is still taken after refused uses and the coordinator's own changes, and holds the group again")
    void staysCopy() {
        state.accepts(copy(1, 1, 10, 1, 2));
        state.accepts(Command.Reset.atBreak(GROUP, List.of(new NewOffset(1, 4, 0, ""))));
        state.accepts(new Command.Forget(GROUP, List.of(2L)));
        state.accepts(END);
        state.accepts(new Command.Touch(GROUP));
        state.refuses(Reason.UNKNOWN_MEMBER, AppliedGroups.commit("stranger", 1, 1, 50, 1));

        state.accepts(copy(1, 2, 20, 1));

        assertTrue(state.group().isHeld());
        assertEquals(20, offset(1));
    }

    @Test
    @DisplayName("sets only its offsets, also to lower ones, unless its term or its round is earlier")
    void ordered() {
        state.accepts(copy(2, 5, 10, 1, 2));
        state.accepts(copy(2, 5, 10, 3));
        state.refuses(Reason.FENCED, copy(2, 4, 99, 1));
        state.refuses(Reason.FENCED, copy(1, 6, 99, 1));
        state.accepts(copy(3, 0, 7, 2));
        state.accepts(new Command.EndHold(GROUP, List.of(1L, 2L, 3L)));
        state.refuses(Reason.FENCED, copy(2, 6, 99, 1));

        assertEquals(List.of(10L, 7L, 10L), List.of(offset(1), offset(2), offset(3)));
        assertEquals("at 7", state.group().offsets().get(2).text());
    }

    @Test
    @DisplayName("drops offsets unless it is late, and keeps older copies out of the emptied group")
    void dropped() {
        state.accepts(copy(1, 2, 10, 1, 2));
        state.refuses(Reason.FENCED, new Command.Copy(GROUP, new Stamp(1, 1), List.of(), List.of(1L)));
        state.accepts(new Command.Copy(GROUP, new Stamp(1, 3), List.of(), List.of(2L)));
        assertEquals(List.of(1L), state.group().partitionIds().boxed().toList());

        state.accepts(new Command.Copy(GROUP, new Stamp(1, 4), List.of(), List.of(1L)));

        state.refuses(Reason.FENCED, copy(1, 3, 10, 1));
        assertTrue(state.group().offsets().isEmpty());
    }

    @Test
    @DisplayName("stays held if it has brought a partition that the end of the hold did not know")
    void overtakenEnd() {
        state.accepts(copy(1, 1, 10, 1));
        state.accepts(copy(1, 1, 10, 3));

        state.refuses(Reason.CHANGE_REFUSED, END);
    }

    @Test
    @DisplayName("does not expire while it is held, but can be deleted and copied again")
    void deleted() {
        state.accepts(copy(1, 5, 10, 1));
        state.refuses(
                Reason.CHANGE_REFUSED, new Command.Expire(GROUP, state.group().usedMillis()));

        state.accepts(new Command.Delete(GROUP, 0));
        state.accepts(copy(1, 6, 20, 2));

        assertFalse(state.group().offsets().containsKey(1));
    }

    @Test
    @DisplayName("keeps to the limits of groups, offsets and text")
    void limits() {
        state.within(new Usage.Capacity(1, 2)).accepts(copy(1, 1, 10, 1, 2, 2));
        state.refuses(Reason.LIMIT_REACHED, copy(1, 2, 10, 3));
        state.refuses(Reason.LIMIT_REACHED, new Command.Copy("other", new Stamp(1, 2), List.of()));
        List<NewOffset> wordy = LongStream.range(1, 2_100)
                .mapToObj(id -> new NewOffset(id, 1, 0, "x".repeat(4_096)))
                .toList();
        state.within(Usage.Capacity.LARGE)
                .refuses(Reason.LIMIT_REACHED, new Command.Copy(GROUP, new Stamp(1, 2), wordy));
    }

    @Test
    @DisplayName("reaches a replica that has missed it with the leader's restatement")
    void restated() {
        state.accepts(copy(1, 1, 10, 1));
        AppliedGroups other = new AppliedGroups(false).widen();

        state.restatement().forEach(other::accepts);

        assertEquals(state.snapshot(), other.snapshot());
        assertTrue(other.group().isHeld());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("counts as a hold exactly while it lasts, so that other coordinators need not look for one")
    void counted(boolean restarts) {
        AppliedGroups groups = new AppliedGroups(restarts).widen();
        List<Command> empty = groups.restatement();
        groups.accepts(copy(1, 1, 10, 1));
        List<Command> held = groups.restatement();
        groups.accepts(END);
        List<Command> free = groups.restatement();

        for (List<Command> end : List.of(List.of(END), List.<Command>of(new Command.Delete(GROUP, 0)), empty, free)) {
            for (List<Command> begin : List.of(List.of(copy(1, 1, 10, 1), copy(1, 1, 20, 1)), held)) {
                assertFalse(groups.hasHeldGroups());
                begin.forEach(groups::accepts);
                assertTrue(groups.hasHeldGroups());
                end.forEach(groups::accepts);
            }
        }
        assertFalse(groups.hasHeldGroups());
    }

    @Test
    @DisplayName("keeps its bytes, and gives a snapshot version 5 only until a client uses the group")
    void bytes() {
        List<Command> commands = List.of(
                new Command.Copy("g", new Stamp(3, 300), List.of(new NewOffset(1, 2, 0, "t")), List.of(5L)),
                new Command.EndHold("g", List.of(1L)));
        Payload entry = Payload.wrap(HexFormat.of().parseHex("020102" + "01671b03ac020101020001740105" + "01671c0101"));
        assertEquals(entry, AppliedGroups.entryOf(true, commands));
        assertEquals(commands, CommandCodec.decode(entry).commands());

        state.accepts(commands.get(0));
        String time = "82d095ffbc31";
        String group = "01670100" + time + "0000000000" + "000000" + "0101020174" + time + "000000" + "00";
        assertEquals(
                "050001" + group + "0103ac0201" + "0000",
                HexFormat.of().formatHex(state.snapshot().toByteArray()));

        state.accepts(commands.get(1));
        state.accepts(new Command.Join("g", profile("a", "")));
        assertEquals(2, state.snapshot().toByteArray()[0]);
    }
}
