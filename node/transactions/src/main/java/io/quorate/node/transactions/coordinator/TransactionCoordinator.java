/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.transactions.coordinator;

import static io.quorate.internal.v1.TransactionOutcome.TRANSACTION_OUTCOME_TIMED_OUT;

import io.quorate.internal.v1.CoordinatorAnswer;
import io.quorate.internal.v1.CoordinatorQuestion;
import io.quorate.internal.v1.StoredProducer;
import io.quorate.internal.v1.StoredTransaction;
import io.quorate.internal.v1.TransactionCommand;
import io.quorate.internal.v1.TransactionOutcome;
import io.quorate.internal.v1.TransactionalId;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Result;
import io.quorate.node.api.TransactionRefusals;
import io.quorate.node.cluster.coordinator.CommandLog;
import io.quorate.node.cluster.coordinator.CoordinatorType;
import io.quorate.node.cluster.namespace.CopiedLimits;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.time.ClusterClock;
import io.quorate.node.transactions.api.TransactionApi;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the names of one partition of the internal topic, for one term of its leader. Every outcome and every final
 * refusal comes from the applied state, so a new leader contradicts none. Event loop only.
 */
final class TransactionCoordinator implements CoordinatorType.Service<TransactionCommand, TransactionalId> {
    /** A full coordinator forgets this part of its names at once, because choosing them visits all. */
    private static final int EVICTED_PART = 100;

    private static final long RETRY_MILLIS = 100;
    private static final int PAGE_BYTES = 1 << 20;
    private static final int MAX_EXPIRED_AT_ONCE = 1_000;

    /** This leader keeps these facts of a transaction only in its memory. */
    private static final class Known {
        final long number;
        final long knownNanos;
        /** The connection that has last enlisted for it, or committed it. */
        OptionalLong connection = OptionalLong.empty();

        EventLoop.Timer timeout = () -> {};

        Known(long number, long knownNanos) {
            this.number = number;
            this.knownNanos = knownNanos;
        }

        /** A late request was sent before the transaction began or committed, on a connection that was open then. */
        boolean isMeantOn(TransactionApi.Connection asking) {
            return connection.equals(OptionalLong.of(asking.id())) || asking.acceptedNanos() - knownNanos > 0;
        }
    }

    /** This leader has known the use at this index since this monotonic time. */
    private record Use(long index, long knownNanos) {}

    private final GuardedLoop loop;
    private final ClusterClock time;
    private final TransactionStateMachine machine;
    private final CommandLog<TransactionCommand, TransactionalId> log;
    private final TransactionCoordinatorType type;

    // These follow the applied state, by name.
    private final Map<String, Known> open = new LinkedHashMap<>();

    /** The commits of the classic protocol that their producers may still repeat. */
    private final Map<String, Known> committed = new LinkedHashMap<>();

    /** The last uses that have no time, because the clocks did not agree. */
    private final Map<String, Use> untimed = new LinkedHashMap<>();

    private final Map<String, Ending> endings = new LinkedHashMap<>();
    /** The names whose Done is on its way into the log. */
    private final Set<String> finishing = new LinkedHashSet<>();

    private boolean isEvicting;
    private boolean stopped;

    TransactionCoordinator(
            GuardedLoop loop,
            TransactionStateMachine machine,
            CommandLog<TransactionCommand, TransactionalId> log,
            TransactionCoordinatorType type) {
        this.loop = loop;
        this.time = type.node().time();
        this.machine = machine;
        this.log = log;
        this.type = type;
        machine.all().forEach(id -> follow(id.getName()));
    }

    // ---- requests of producers

    void init(String name, TransactionCommand.Init init, Consumer<Result<ProducerEpoch>> answer) {
        afterEnding(name, answer, () -> {
            if (machine.find(name) == null && machine.whyOverLimit(name).isEmpty()) {
                makeRoom(name);
            }
            submit(
                    command(name).setFreshId(freshId()).setInit(init),
                    answer,
                    id -> answerAfterEnding(name, TransactionRules.epochOf(id.getProducer()), answer));
        });
    }

    /**
     * Answers with the number of the transaction. A late classic request must not open one after a commit: that would time
     * out, and a producer that repeats the commit would be told of an abort.
     */
    void enlist(
            String name,
            StoredProducer producer,
            List<Long> participants,
            Optional<TransactionApi.Connection> classic,
            Consumer<Result<Long>> answer) {
        TransactionCommand.Builder enlist = command(name);
        enlist.getEnlistBuilder().setProducer(producer).addAllParticipants(participants);
        afterEnding(name, answer, () -> {
            Known last = committed.get(name);
            if (last != null && classic.isPresent() && !last.isMeantOn(classic.get())) {
                answer.accept(new Result.Refused<>(TransactionRefusals.oldConnection(name)));
                return;
            }
            submit(enlist, answer, id -> {
                note(open.get(name), id.getOpen(), classic);
                answer.accept(new Result.Ok<>(id.getOpen().getNumber()));
            });
        });
    }

    /** @param classic the connection of a producer of the classic protocol */
    void end(
            String name,
            StoredProducer producer,
            TransactionOutcome outcome,
            Optional<TransactionApi.Connection> classic,
            Consumer<Result<ProducerEpoch>> answer) {
        afterEnding(name, answer, () -> {
            Known known = open.get(name);
            TransactionCommand.Builder decide = command(name).setFreshId(freshId());
            decide.getDecideBuilder()
                    .setProducer(producer)
                    .setOutcome(outcome)
                    .setClassic(classic.isPresent())
                    // Without the number, the command ends nothing and is refused.
                    .setNumber(known != null && classic.filter(known::isMeantOn).isPresent() ? known.number : 0);
            submit(decide, answer, id -> {
                note(committed.get(name), id.getLast(), classic);
                answerAfterEnding(name, TransactionRules.nextFor(id, producer), answer);
            });
        });
    }

    private static void note(
            @Nullable Known known, StoredTransaction meant, Optional<TransactionApi.Connection> classic) {
        if (classic.isPresent() && known != null && known.number == meant.getNumber()) {
            known.connection = OptionalLong.of(classic.get().id());
        }
    }

    // ---- questions of participants and operators

    /** See {@link TransactionCoordinators#join}. */
    void join(String name, CoordinatorQuestion.Join join, Consumer<Result<Long>> answer) {
        Supplier<Result<Long>> check = () -> {
            TransactionalId id = machine.find(name);
            return id == null
                    ? new Result.Refused<>(TransactionRules.forgotten(name, join.getProducer()))
                    : TransactionRules.check(id, join.getProducer(), join.getParticipant());
        };
        if (join.getEnlists() && check.get() instanceof Result.Refused) {
            enlist(name, join.getProducer(), List.of(join.getParticipant()), Optional.empty(), answer);
        } else {
            read(check, answer);
        }
    }

    void inquire(String name, CoordinatorQuestion.Inquire inquire, Consumer<Result<TransactionOutcome>> answer) {
        read(
                () -> new Result.Ok<>(
                        TransactionRules.outcomeOf(machine.find(name), inquire.getProducerId(), inquire.getNumber())),
                answer);
    }

    void describe(String name, Consumer<Result<TransactionalId>> answer) {
        read(
                () -> {
                    TransactionalId id = machine.find(name);
                    return id == null
                            ? new Result.Refused<>(TransactionRefusals.unknown(name))
                            : new Result.Ok<>(withUntold(id));
                },
                answer);
    }

    /** Answers with one page of the names after this one. */
    void list(String after, boolean onlyUnfinished, Consumer<Result<CoordinatorAnswer>> answer) {
        read(
                () -> {
                    CoordinatorAnswer.Builder page = CoordinatorAnswer.newBuilder();
                    Iterator<TransactionalId> rest = machine.after(after).iterator();
                    for (int bytes = 0; bytes < PAGE_BYTES && rest.hasNext(); ) {
                        TransactionalId id = withUntold(rest.next());
                        if (!onlyUnfinished || !TransactionRules.isFinished(id)) {
                            page.addIds(id);
                            bytes += id.getSerializedSize();
                        }
                    }
                    return new Result.Ok<>(page.setMore(rest.hasNext()).build());
                },
                answer);
    }

    /** An ending transaction shows the participants that it waits for. */
    private TransactionalId withUntold(TransactionalId id) {
        Ending ending = endings.get(id.getName());
        return ending == null
                ? id
                : id.toBuilder()
                        .setLast(id.getLast().toBuilder().clearParticipants().addAllParticipants(ending.untold()))
                        .build();
    }

    /** Answers with the number of a namespace's names, and with the best ones to forget. */
    void spare(String prefix, Consumer<Result<CoordinatorAnswer>> answer) {
        read(
                () -> {
                    List<TransactionalId> own = machine.after(prefix).stream()
                            .takeWhile(id -> id.getName().startsWith(prefix))
                            .toList();
                    return new Result.Ok<>(CoordinatorAnswer.newBuilder()
                            .setNumber(machine.names().of(prefix))
                            .addAllIds(Eviction.choose(own, RoomForIds.OFFERED).stream()
                                    .map(this::withTimeIfRested)
                                    .toList())
                            .build());
                },
                answer);
    }

    /** A use without a time counts as just made. So it gets one when it has rested by the monotonic clock, which needs no peers. */
    private TransactionalId withTimeIfRested(TransactionalId id) {
        Use use = untimed.get(id.getName());
        long restedMillis =
                use == null ? 0 : TimeUnit.NANOSECONDS.toMillis(loop.clock().nanoTime() - use.knownNanos());
        return restedMillis < TransactionApi.MIN_REST_MILLIS
                ? id
                : id.toBuilder().setUsedMs(time.millis() - restedMillis).build();
    }

    /** Has no effect if the name was used after this index. */
    void forget(String name, long usedIndex, Consumer<Result<TransactionalId>> answer) {
        log.submit(command(name).setExpire(usedIndex).build(), answer);
    }

    /** Aborts a transaction without its producer. A repeat gets the same answer. */
    void abort(String name, long number, TransactionOutcome cause, Consumer<Result<TransactionalId>> answer) {
        TransactionCommand.Builder decide = command(name).setFreshId(freshId());
        decide.getDecideBuilder().setOutcome(cause).setNumber(number);
        log.submit(decide.build(), answer);
    }

    /** Answers from a state that has every change that was acknowledged before this call. */
    private <T> void read(Supplier<Result<T>> query, Consumer<Result<T>> answer) {
        log.confirm(() -> answer.accept(query.get()), refusal -> answer.accept(new Result.Refused<>(refusal)));
    }

    // ---- commands

    private static TransactionCommand.Builder command(String name) {
        return TransactionCommand.newBuilder().setName(name);
    }

    private long freshId() {
        return Math.max(1, type.node().prng().nextLong() >>> 1);
    }

    private <T> void submit(
            TransactionCommand.Builder command, Consumer<Result<T>> answer, Consumer<TransactionalId> then) {
        finish(command.getName());
        log.submit(command.build(), result -> result.orRefuse(answer, then));
    }

    /** A Done shares the entry of the name's next command, so it costs a busy producer no flush. */
    private void finish(String name) {
        Ending ending = endings.get(name);
        if (ending != null && ending.untold().isEmpty() && finishing.add(name)) {
            log.submit(command(name).setDone(ending.number()).build(), result -> finishing.remove(name));
        }
    }

    /** Goes on once all participants have the outcome of the name's last transaction. */
    private <T> void afterEnding(String name, Consumer<Result<T>> answer, Runnable then) {
        Ending ending = endings.get(name);
        if (stopped) {
            answer.accept(new Result.Refused<>(log.moved()));
        } else if (ending == null) {
            then.run();
        } else {
            ending.await(isApplied -> {
                if (isApplied) {
                    then.run();
                } else {
                    answer.accept(new Result.Refused<>(stopped ? log.moved() : TransactionRules.ending(name)));
                }
            });
        }
    }

    /** The command is applied, so a refusal must not say that the request had no effect. */
    private void answerAfterEnding(String name, ProducerEpoch next, Consumer<Result<ProducerEpoch>> answer) {
        Consumer<Result<ProducerEpoch>> refuse =
                refused -> answer.accept(refused.mapRefusal(why -> stopped ? log.leadershipLost() : why));
        afterEnding(name, refuse, () -> answer.accept(new Result.Ok<>(next)));
    }

    private void makeRoom(String name) {
        int count = Math.max(1, type.settings().maxNames() / EVICTED_PART);
        if (!isEvicting && machine.whyNoRoom(name, count).isPresent()) {
            for (TransactionalId id : Eviction.choose(evictableFor(name), count)) {
                isEvicting = true;
                log.submit(expiryOf(id), result -> isEvicting = false);
            }
        }
    }

    /** A namespace pushes out only its own names, and those of the largest holder. */
    private List<TransactionalId> evictableFor(String name) {
        CopiedLimits limits = machine.limits();
        return Stream.concat(machine.names().largest().stream().limit(1), Stream.of(limits.prefixOf(name)))
                .map(prefix -> machine.all().stream()
                        .filter(id -> TransactionRules.isFinished(id)
                                && limits.prefixOf(id.getName()).equals(prefix))
                        .toList())
                .filter(ids -> !ids.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private static TransactionCommand expiryOf(TransactionalId id) {
        return command(id.getName()).setExpire(id.getUsedIndex()).build();
    }

    // ---- changes of the state

    @Override
    public void onApplied(Collection<CommandLog.Applied<TransactionCommand, TransactionalId>> commands) {
        commands.forEach(applied -> follow(applied.command().getName()));
    }

    private void follow(String name) {
        TransactionalId id = Objects.requireNonNullElse(machine.find(name), TransactionalId.getDefaultInstance());
        follow(open, name, id.hasOpen(), id.getOpen()).ifPresent(begun -> timeOutAfter(leftMillis(id), name, begun));
        follow(committed, name, TransactionRules.hasCommittedInItsEpoch(id), id.getLast());
        Use known = untimed.get(name);
        if (id.getUsedIndex() == 0 || id.getUsedMs() != 0) {
            untimed.remove(name);
        } else if (known == null || known.index() != id.getUsedIndex()) {
            untimed.put(name, new Use(id.getUsedIndex(), loop.clock().nanoTime()));
        }
        Ending ending = endings.get(name);
        if (!TransactionRules.isEnding(id)) {
            endings.remove(name);
        } else if (ending == null || ending.number() != id.getLast().getNumber()) {
            ending = new Ending(loop, type.participants(), id.getLast());
            endings.put(name, ending);
            ending.start();
        }
    }

    /** Returns the transaction if it is new. */
    private Optional<Known> follow(
            Map<String, Known> all, String name, boolean belongs, StoredTransaction transaction) {
        Known known = all.get(name);
        if (known != null && belongs && known.number == transaction.getNumber()) {
            return Optional.empty();
        }
        if (known != null) {
            known.timeout.cancel();
        }
        return Optional.ofNullable(all.compute(
                name,
                (key, former) -> belongs
                        ? new Known(transaction.getNumber(), loop.clock().nanoTime())
                        : null));
    }

    /** A wrong clock aborts nothing: the time under earlier leaders counts only as far as all clocks agree. */
    private long leftMillis(TransactionalId id) {
        long passed = id.getOpen().getTimeSure()
                ? time.earliestMillis() - id.getOpen().getBeganMs()
                : 0;
        return Math.max(0, id.getTimeoutMs() - Math.max(0, passed));
    }

    private void timeOutAfter(long millis, String name, Known known) {
        known.timeout = loop.schedule(
                TimeUnit.MILLISECONDS.toNanos(millis),
                () -> abort(name, known.number, TRANSACTION_OUTCOME_TIMED_OUT, result -> {
                    if (!stopped && known.equals(open.get(name))) {
                        timeOutAfter(RETRY_MILLIS, name, known);
                    }
                }));
    }

    /** A command that fails is decided again at the next call. */
    @Override
    public void housekeep() {
        endings.keySet().forEach(this::finish);
        long earliest = time.earliestMillis();
        long graceFrom = time.graceFromMillis();
        machine.all().stream()
                .filter(id -> id.getUsedMs() > 0
                        && earliest - Math.max(id.getUsedMs(), graceFrom)
                                >= type.settings().expiryMillis()
                        && TransactionRules.isFinished(id))
                .limit(MAX_EXPIRED_AT_ONCE)
                .forEach(id -> log.submit(expiryOf(id), result -> {}));
    }

    @Override
    public void stop() {
        stopped = true;
        open.values().forEach(known -> known.timeout.cancel());
        List.copyOf(endings.values()).forEach(Ending::stop);
    }
}
