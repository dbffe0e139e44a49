/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.StateMachine;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.util.List;
import java.util.Optional;

/** A state machine to which a test applies commands. After each one it goes on from its own snapshot, if asked to. */
final class AppliedGroups {
    static final String GROUP = "billing";
    static final long NOW = 1_700_000_000_000L;

    private final GroupStateMachine machine = new GroupStateMachine((entry, outcome) -> this.results = outcome);
    private final boolean restarts;
    private List<Result<Effect>> results = List.of();
    private long index;
    private Optional<Usage.Capacity> capacity = Optional.empty();

    AppliedGroups(boolean restarts) {
        this.restarts = restarts;
    }

    static Member.Profile profile(String id, String instance) {
        return new Member.Profile(id, instance, "host", List.of("orders"), 10_000, 60_000);
    }

    static Command commit(String member, long sequence, long partition, long offset, long generation) {
        return new Command.Commit(
                GROUP, member, sequence, List.of(new Command.NewOffset(partition, offset, generation, "")));
    }

    static Payload entryOf(List<Command> commands) {
        return entryOf(false, commands);
    }

    static Payload entryOf(boolean isWide, List<Command> commands) {
        return CommandCodec.entry(
                isWide, true, commands.stream().map(CommandCodec::encode).toList());
    }

    List<Result<Effect>> apply(Payload entry) {
        index++;
        machine.apply(new LogEntry(new EntryId(1, index), EntryType.COMMAND, 0, 0, NOW + index, entry));
        if (restarts) {
            restore(snapshot());
        }
        return results;
    }

    /** Applies the first entry of version 2. */
    AppliedGroups widen() {
        apply(entryOf(true, List.of()));
        return this;
    }

    /** Later commands come in entries of version 3 with this capacity; for null, in those of version 1. */
    AppliedGroups within(Usage.Capacity limits) {
        capacity = Optional.ofNullable(limits);
        return this;
    }

    private Result<Effect> apply(Command command) {
        return apply(capacity.map(limits -> CommandCodec.entry(limits, true, List.of(CommandCodec.encode(command))))
                        .orElseGet(() -> entryOf(List.of(command))))
                .get(0);
    }

    Effect accepts(Command command) {
        Result<Effect> result = apply(command);
        assertInstanceOf(Result.Ok.class, result, result::toString);
        return ((Result.Ok<Effect>) result).value();
    }

    /** Also checks that the refused command has changed nothing. */
    Refusal refuses(Reason reason, Command command) {
        Payload before = snapshot();
        Result<Effect> result = apply(command);
        assertTrue(result.isRefusedAs(reason), result::toString);
        assertEquals(before, snapshot());
        return ((Result.Refused<Effect>) result).refusal();
    }

    void leave(String member, Command.Cause cause) {
        accepts(new Command.Leave(GROUP, member, 0, cause));
    }

    Group group() {
        return machine.group(GROUP).orElseThrow();
    }

    boolean hasHeldGroups() {
        return machine.usage().hasHeldGroups();
    }

    List<Command> restatement() {
        return machine.restatement();
    }

    StateMachine.Frozen freeze() {
        return machine.freeze();
    }

    Payload snapshot() {
        return freeze().encode();
    }

    void restore(Payload state) {
        machine.restore(new GroupSnapshot(new EntryId(1, 1), 0, state, Payload.EMPTY));
    }
}
