/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.state.Command;
import io.quorate.node.cluster.coordinator.state.CommandCodec;
import io.quorate.node.cluster.coordinator.state.Effect;
import io.quorate.node.cluster.coordinator.state.GroupStateMachine;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.replication.replica.ReadBarrier;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.raft.Proposal;
import io.quorate.raft.ProposeResult;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.Payload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A coordinator's access to its Raft group, for one term. The commands of one turn of the event loop become one entry.
 * Event loop only.
 *
 * <p>The leader's whole state goes before the first command of its term. After an accepted loss, only some replicas may
 * remember the lost entries, and no replica can tell. They would then disagree about the results of later commands.
 */
final class CommandLog {
    /** A turn with more commands than this gets several entries. */
    private static final int ENTRY_BYTES = 256 << 10;

    private static final long RETRY_MILLIS = 50;

    /** A command whose entry is applied. */
    record Applied(Command command, Result<Effect> result, Consumer<Result<Effect>> answer) {}

    private record Waiting(Command command, Consumer<Result<Effect>> answer) {}

    private final Replica replica;
    private final long term;
    private final ArrayDeque<Waiting> queued = new ArrayDeque<>();

    /** The key includes the term, because another leader's entry may take the index. */
    private final Map<EntryId, List<Waiting>> proposed = new LinkedHashMap<>();

    private final ArrayDeque<Applied> applied = new ArrayDeque<>();

    private final GroupStateMachine machine;

    /** The part of the restatement that is not proposed yet. It stays valid, because no command overtakes it. */
    private final ArrayDeque<Command> unstated = new ArrayDeque<>();

    private boolean restated;

    CommandLog(Replica replica, GroupStateMachine machine) {
        this.machine = machine;
        this.replica = replica;
        this.term = replica.core().term();
    }

    /** The answer never comes before this call returns. */
    void submit(Command command, Consumer<Result<Effect>> answer) {
        if (queued.isEmpty()) {
            replica.context().loop().execute(this::proposeQueued);
        }
        queued.add(new Waiting(command, answer));
    }

    private void proposeQueued() {
        while (!queued.isEmpty()) {
            List<Payload> commands = fillEntry(queued, Waiting::command);
            List<Waiting> batch = new ArrayList<>();
            commands.forEach(taken -> batch.add(queued.remove()));
            restate()
                    .flatMap(done -> propose(commands))
                    .ifOkOrElse(entry -> proposed.put(entry, batch), refusal -> refuse(batch, refusal));
        }
    }

    private Result<Boolean> restate() {
        if (!restated && unstated.isEmpty()) {
            unstated.addAll(machine.restatement());
        }
        while (!unstated.isEmpty()) {
            List<Payload> commands = fillEntry(unstated, command -> command);
            if (propose(commands) instanceof Result.Refused<EntryId> refused) {
                return new Result.Refused<>(refused.refusal());
            }
            commands.forEach(sent -> unstated.remove());
        }
        restated = true;
        return new Result.Ok<>(true);
    }

    /** Encodes the first commands, as many as go into one entry. */
    private static <T> List<Payload> fillEntry(Collection<T> items, Function<T, Command> commandOf) {
        List<Payload> commands = new ArrayList<>();
        int sizeBytes = 0;
        for (Iterator<T> rest = items.iterator(); rest.hasNext() && sizeBytes < ENTRY_BYTES; ) {
            Payload encoded = CommandCodec.encode(commandOf.apply(rest.next()));
            commands.add(encoded);
            sizeBytes += encoded.size();
        }
        return commands;
    }

    private Result<EntryId> propose(List<Payload> commands) {
        ReplicaContext context = replica.context();
        if (!leads()) {
            return new Result.Refused<>(moved());
        }
        // The log is small, so groups go on while appends are refused, until the disk's reserve runs out too.
        if (context.disk().space().isExhausted()) {
            return new Result.Refused<>(
                    PartitionRefusals.diskFull(context.disk().space()));
        }
        // The registry here may be behind that of an earlier leader.
        boolean isWide = machine.isWide() || context.features().isOn(Feature.KAFKA_GROUPS);
        Payload entry = CommandCodec.entry(isWide, Expiry.isSure(context.time()), commands);
        ProposeResult result = replica.propose(
                new Proposal(EntryType.COMMAND, 0, context.time().millis(), entry));
        if (result instanceof ProposeResult.Overloaded overloaded) {
            return new Result.Refused<>(Refusal.of(
                            Reason.OVERLOADED,
                            replica.name().label() + " has " + overloaded.uncommittedBytes()
                                    + " bytes that wait to be committed, which is its limit")
                    .retryAfter(RETRY_MILLIS));
        }
        return result instanceof ProposeResult.Admitted admitted
                ? new Result.Ok<>(admitted.id())
                : new Result.Refused<>(moved());
    }

    boolean leads() {
        return replica.leads(term);
    }

    /**
     * Runs {@code then} once a majority has confirmed, after this call, that this node leads. The state then has every
     * acknowledged change, and any later leader starts after this call.
     */
    void confirm(Runnable then, Consumer<Refusal> otherwise) {
        if (!leads()) {
            otherwise.accept(moved());
            return;
        }
        replica.awaitLinearizable(new ReadBarrier.Reader() {
            @Override
            public void onSafe() {
                if (leads()) {
                    then.run();
                } else {
                    onUnsafe();
                }
            }

            @Override
            public void onUnsafe() {
                otherwise.accept(moved());
            }
        });
    }

    /** The refusal for a request that had no effect, because this node may not lead any more. */
    Refusal moved() {
        return Refusal.of(
                        Reason.NO_LEADER,
                        "the leader of " + replica.name().label() + " is changing; ask any node again")
                .retryAfter(RETRY_MILLIS);
    }

    void onResults(EntryId entry, List<Result<Effect>> results) {
        List<Waiting> batch = Objects.requireNonNullElse(proposed.remove(entry), List.of());
        for (int i = 0; i < batch.size(); i++) {
            applied.add(new Applied(
                    batch.get(i).command(), results.get(i), batch.get(i).answer()));
        }
    }

    /** Returns the applied commands that are not answered yet. */
    Collection<Applied> unanswered() {
        return Collections.unmodifiableCollection(applied);
    }

    void answer() {
        while (!applied.isEmpty()) {
            Applied next = applied.remove();
            next.answer().accept(next.result());
        }
    }

    /** Answers all proposed commands, because the leadership has ended. */
    void abandon() {
        answer();
        List<Waiting> open = proposed.values().stream().flatMap(List::stream).toList();
        proposed.clear();
        refuse(
                open,
                Refusal.of(
                                Reason.LEADERSHIP_LOST,
                                "the leadership of " + replica.name().label()
                                        + " ended before the outcome was known: the request may or may not have taken effect")
                        .retryAfter(RETRY_MILLIS));
    }

    private static void refuse(List<Waiting> commands, Refusal refusal) {
        commands.forEach(command -> command.answer().accept(new Result.Refused<>(refusal)));
    }
}
