/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.group.StateMachine;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.replication.replica.Proposals;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.log.Payload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A coordinator's access to its Raft group, for one term. The commands of one turn of the event loop become one entry.
 * While the log is slow, those of many turns do, because clients' retries could otherwise add entries faster than they
 * are committed. Event loop only.
 *
 * <p>The leader's whole state goes before the first command of its term. After an accepted loss, only some replicas may
 * remember the lost entries, and no replica can tell. They would then disagree about the results of later commands.
 *
 * @param <C> a command
 * @param <E> its effect
 */
public final class CommandLog<C, E> {
    /** A turn with more commands than this gets several entries. */
    private static final int ENTRY_BYTES = 256 << 10;

    /** While this many entries are unanswered, commands wait unless they fill an entry. */
    private static final int ENTRIES_UNDER_WAY = 8;

    private static final long RETRY_MILLIS = 50;

    /** A command whose entry is applied. */
    public record Applied<C, E>(C command, Result<E> result, Consumer<Result<E>> answer) {}

    private record Waiting<C, E>(C command, Payload encoded, Consumer<Result<E>> answer) {}

    private final Replica replica;
    private final long term;
    private final Proposals<List<Result<E>>> proposals;
    private final Function<C, Payload> encoder;
    private final Function<List<Payload>, Payload> entries;
    private final Supplier<List<C>> restatement;
    private final ArrayDeque<Waiting<C, E>> queued = new ArrayDeque<>();
    private final ArrayDeque<Applied<C, E>> applied = new ArrayDeque<>();

    /** The part of the restatement that is not proposed yet. It stays valid, because no command overtakes it. */
    private final ArrayDeque<C> unstated = new ArrayDeque<>();

    private boolean restated;
    private boolean isScheduled;
    private long queuedBytes;
    private int entriesUnderWay;

    <M extends StateMachine> CommandLog(
            Replica replica, Proposals<List<Result<E>>> proposals, CoordinatorType<M, C, E, ?> type, M machine) {
        this.replica = replica;
        this.term = replica.core().term();
        this.proposals = proposals;
        this.encoder = type::encode;
        this.entries = commands -> type.entry(machine, commands);
        this.restatement = () -> type.restatement(machine);
    }

    /** Answers when the command is committed and applied, and never before this call returns. */
    public void submit(C command, Consumer<Result<E>> answer) {
        Payload encoded = encoder.apply(command);
        queued.add(new Waiting<>(command, encoded, answer));
        queuedBytes += encoded.size();
        scheduleIfDue();
    }

    private boolean isEntryDue() {
        return !queued.isEmpty() && (entriesUnderWay < ENTRIES_UNDER_WAY || queuedBytes >= ENTRY_BYTES);
    }

    private void scheduleIfDue() {
        if (!isScheduled && isEntryDue()) {
            isScheduled = true;
            replica.context().loop().execute(this::proposeQueued);
        }
    }

    private void proposeQueued() {
        isScheduled = false;
        while (isEntryDue()) {
            List<Payload> commands = fillEntry(queued, Waiting::encoded);
            List<Waiting<C, E>> batch = take(commands.size());
            restate()
                    .or(() -> offer(commands, outcome -> onOutcome(batch, outcome)))
                    .ifPresentOrElse(refusal -> refuse(batch, refusal), () -> entriesUnderWay++);
        }
    }

    private List<Waiting<C, E>> take(int commands) {
        List<Waiting<C, E>> batch = new ArrayList<>();
        while (batch.size() < commands) {
            queuedBytes -= queued.element().encoded().size();
            batch.add(queued.remove());
        }
        return batch;
    }

    private void onOutcome(List<Waiting<C, E>> batch, Result<List<Result<E>>> outcome) {
        entriesUnderWay--;
        scheduleIfDue();
        outcome.ifOkOrElse(results -> keep(batch, results), refusal -> refuse(batch, refusal));
    }

    private void refuse(List<Waiting<C, E>> batch, Refusal refusal) {
        batch.forEach(command -> command.answer().accept(new Result.Refused<>(refusal)));
    }

    private Optional<Refusal> restate() {
        if (!restated && unstated.isEmpty()) {
            unstated.addAll(restatement.get());
        }
        while (!unstated.isEmpty()) {
            List<Payload> commands = fillEntry(unstated, encoder);
            Optional<Refusal> refusal = offer(commands, outcome -> {});
            if (refusal.isPresent()) {
                return refusal;
            }
            commands.forEach(sent -> unstated.remove());
        }
        restated = true;
        return Optional.empty();
    }

    /** Returns the first commands encoded, as many as go into one entry. */
    private <T> List<Payload> fillEntry(Collection<T> items, Function<T, Payload> payloadOf) {
        List<Payload> commands = new ArrayList<>();
        int sizeBytes = 0;
        for (Iterator<T> rest = items.iterator(); rest.hasNext() && sizeBytes < ENTRY_BYTES; ) {
            Payload encoded = payloadOf.apply(rest.next());
            commands.add(encoded);
            sizeBytes += encoded.size();
        }
        return commands;
    }

    /** See {@link Proposals#offer}. */
    private Optional<Refusal> offer(List<Payload> commands, Consumer<Result<List<Result<E>>>> answer) {
        if (!leads()) {
            return Optional.of(moved());
        }
        // The log is small, so commands go on while appends are refused, until the disk's reserve runs out too.
        DiskSpace space = replica.context().disk().space();
        return space.isExhausted()
                ? Optional.of(PartitionRefusals.diskFull(space))
                : proposals.offer(entries.apply(commands), answer);
    }

    /** Whether this node still leads the term. */
    public boolean leads() {
        return replica.leads(term);
    }

    /**
     * Runs {@code then} once a majority has confirmed, after this call, that this node leads. The state then has every
     * acknowledged change, and any later leader starts after this call.
     */
    public void confirm(Runnable then, Consumer<Refusal> otherwise) {
        if (!leads()) {
            otherwise.accept(moved());
            return;
        }
        replica.awaitLinearizable(isSafe -> {
            if (isSafe && leads()) {
                then.run();
            } else {
                otherwise.accept(moved());
            }
        });
    }

    /** The refusal for a request that had no effect, because this node may not lead any more. */
    public Refusal moved() {
        return Refusal.of(
                        Reason.NO_LEADER,
                        "the leader of " + replica.name().label() + " is changing; ask any node again")
                .retryAfter(RETRY_MILLIS);
    }

    /** See {@link Proposals#leadershipLost}. */
    public Refusal leadershipLost() {
        return proposals.leadershipLost();
    }

    private void keep(List<Waiting<C, E>> batch, List<Result<E>> results) {
        for (int i = 0; i < batch.size(); i++) {
            applied.add(new Applied<>(
                    batch.get(i).command(), results.get(i), batch.get(i).answer()));
        }
    }

    /** Answers the applied commands, after {@code first} has seen them all. */
    void answer(Consumer<Collection<Applied<C, E>>> first) {
        proposals.answer();
        first.accept(Collections.unmodifiableCollection(applied));
        while (!applied.isEmpty()) {
            Applied<C, E> next = applied.remove();
            next.answer().accept(next.result());
        }
    }

    /** Answers all commands, because the leadership has ended. */
    void abandon() {
        answer(commands -> {});
        proposals.abandon();
        refuse(take(queued.size()), moved());
    }
}
