/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.transaction;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.internal.group.Coordinators;
import io.quorate.client.internal.group.TransactionalOffsets;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.producer.TransactionalId;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.v1.CommitInTransactionRequest;
import io.quorate.v1.EndTransactionRequest;
import io.quorate.v1.EndTransactionResponse;
import io.quorate.v1.InitTransactionsRequest;
import io.quorate.v1.TransactionServiceGrpc;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transactions of one transactional id, one after the other, on the application's thread.
 *
 * <p>Only the coordinator's answer to an end has the epoch of the next transaction. So an end without an answer stays
 * due, and no further work runs before it has one.
 */
public final class TransactionRunner implements TransactionalProducer {
    /** The same work may succeed after these refusals, although the same request would not. */
    private static final Set<Kind> PASSING = EnumSet.of(
            Kind.TRANSACTION_ABORTED, Kind.NOT_OWNER, Kind.UNKNOWN_MEMBER, Kind.UNKNOWN_PRODUCER, Kind.LIMIT_REACHED);

    private static final Duration MAX_TIMEOUT = Duration.ofDays(1);

    /** The end that the coordinator has yet to answer. */
    private enum Due {
        NOTHING,
        ABORT,
        COMMIT
    }

    private final ClientLoop loop;
    private final Coordinators coordinators;
    private final TransactionalId id;
    private final TopicProducers producers;
    private final long commitNanos;
    private volatile boolean closed;

    // Guarded by this.
    private Due due = Due.NOTHING;
    private boolean running;

    /**
     * Takes the transactional id.
     *
     * @param commitPatience how long a commit is repeated
     */
    public TransactionRunner(
            Cluster cluster,
            String name,
            Duration timeout,
            Duration commitPatience,
            Function<TransactionalId, TopicProducers> producers) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException("timeout is " + timeout + "; it must be from 1 ms to a day");
        }
        this.loop = cluster.loop();
        this.coordinators = new Coordinators(cluster);
        this.commitNanos = Durations.nanos(commitPatience);
        InitTransactionsRequest init = InitTransactionsRequest.newBuilder()
                .setTransactionalId(name)
                .setTimeoutMs((int) Durations.millis(timeout))
                .build();
        String what = "taking transactional id '" + name + "'";
        loop.checkNotCurrent();
        this.id = new TransactionalId(
                name,
                loop.await(coordinators.change(name, what, TransactionServiceGrpc.getInitTransactionsMethod(), init))
                        .getProducer());
        this.producers = producers.apply(id);
    }

    @Override
    public <E extends Exception> void transact(Work<E> work) throws E {
        loop.checkNotCurrent();
        run(Optional.empty(), Optional.empty(), work);
    }

    @Override
    public <E extends Exception> void transact(GroupConsumer consumer, Work<E> work) throws E {
        loop.checkNotCurrent();
        run(Optional.of(consumer), Optional.empty(), work);
    }

    @Override
    public <E extends Exception> void transact(GroupConsumer consumer, List<ConsumedRecord> records, Work<E> work)
            throws E {
        loop.checkNotCurrent();
        run(Optional.of(consumer), Optional.of(records), work);
    }

    private synchronized <E extends Exception> void run(
            Optional<GroupConsumer> consumer, Optional<List<ConsumedRecord>> records, Work<E> work) throws E {
        if (running) {
            throw new IllegalStateException("transactions cannot be nested; send with the one that is open");
        }
        // First, so that the consumer goes back after every failure.
        Optional<TransactionalOffsets> offsets = consumer.map(TransactionalOffsets::begin);
        running = true;
        try {
            offsets.ifPresent(input -> input.cover(records));
            checkOpen();
            endEarlier();
            if (prepare(work, offsets)) {
                commit(offsets);
            }
            offsets.ifPresent(TransactionalOffsets::onCommitted);
        } finally {
            running = false;
            offsets.ifPresent(TransactionalOffsets::close);
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the producer has been closed");
        }
    }

    private void endEarlier() {
        try {
            if (due == Due.COMMIT) {
                sendCommit(new AtomicInteger());
            }
            if (due == Due.ABORT) {
                end(false, new AtomicInteger());
            }
        } catch (QuorateException failure) {
            // A fenced producer's earlier end is refused for ever, and is not what its caller needs to hear of.
            throw failure.kind() == Kind.PRODUCER_FENCED
                    ? notApplied(
                            "was not run",
                            failure,
                            String.valueOf(failure.getMessage()).replace(nameOfEnd(due == Due.COMMIT) + ": ", ""))
                    : notApplied("was not run, because the one before it has not ended", failure, failure.getMessage());
        }
    }

    /** Runs the work, and returns whether there is anything to commit. Aborts if it throws. */
    private <E extends Exception> boolean prepare(Work<E> work, Optional<TransactionalOffsets> offsets) throws E {
        OpenTransaction open = new OpenTransaction(loop, producers, this::asAbort);
        try {
            work.run(open);
            return complete(open, offsets);
        } catch (Exception | Error failure) {
            boolean hasRecords = open.seal();
            if (hasRecords || offsets.isPresent()) {
                abort(failure);
            }
            if (hasRecords) {
                offsets.ifPresent(TransactionalOffsets::onFailedWithOutput);
            }
            throw failure;
        }
    }

    private boolean complete(OpenTransaction open, Optional<TransactionalOffsets> offsets) {
        boolean hasRecords = open.seal();
        checkOpen();
        CommitInTransactionRequest request = CommitInTransactionRequest.newBuilder()
                .setTransactionalId(id.name())
                .setProducer(id.producer())
                .build();
        Optional<CompletableFuture<Boolean>> staged = offsets.map(each -> each.stage(request, hasRecords));
        open.awaitAcknowledgements();
        try {
            return staged.map(loop::await).orElse(false) || hasRecords;
        } catch (QuorateException failure) {
            throw asAbort(failure);
        }
    }

    /** The transaction can never commit now, so the caller need not know whether the coordinator has answered. */
    private void abort(Throwable cause) {
        due = Due.ABORT;
        try {
            producers.closeAll();
            end(false, new AtomicInteger());
        } catch (RuntimeException unanswered) {
            cause.addSuppressed(unanswered);
        }
    }

    private void commit(Optional<TransactionalOffsets> offsets) {
        due = Due.COMMIT;
        AtomicInteger attempts = new AtomicInteger();
        Optional<QuorateException> refusal;
        try {
            refusal = sendCommit(attempts);
        } catch (RuntimeException failure) {
            // An earlier attempt may have decided the commit, and the coordinator may now know only the successor's
            // transaction. So a refusal as fenced is sure only for the first attempt.
            if (failure instanceof QuorateException fenced
                    && fenced.kind() == Kind.PRODUCER_FENCED
                    && attempts.get() == 1) {
                throw asAbort(fenced);
            }
            offsets.ifPresent(TransactionalOffsets::onUnknownOutcome);
            throw failure instanceof QuorateException unanswered
                    ? about("may have committed: " + unanswered.getMessage(), unanswered, false, Outcome.UNKNOWN)
                    : failure;
        }
        if (refusal.isPresent()) {
            QuorateException aborted = asAbort(refusal.get());
            abort(aborted);
            throw aborted;
        }
    }

    /** Returns the refusal if the cluster has aborted the transaction. The producer's own abort is due then. */
    private Optional<QuorateException> sendCommit(AtomicInteger attempts) {
        long deadline = loop.nanoTime() + commitNanos;
        while (true) {
            try {
                end(true, attempts);
                return Optional.empty();
            } catch (QuorateException failure) {
                if (failure.kind() == Kind.TRANSACTION_ABORTED || failure.kind() == Kind.INVALID_TRANSACTION_STATE) {
                    due = Due.ABORT;
                    return Optional.of(failure);
                }
                if (!failure.isTransient()
                        || failure.kind() == Kind.INTERRUPTED
                        || closed
                        || loop.nanoTime() - deadline >= 0) {
                    throw failure;
                }
            }
        }
    }

    private void end(boolean commit, AtomicInteger attempts) {
        EndTransactionRequest request = EndTransactionRequest.newBuilder()
                .setTransactionalId(id.name())
                .setProducer(id.producer())
                .setCommit(commit)
                .build();
        Supplier<EndTransactionRequest> counted = () -> {
            attempts.incrementAndGet();
            return request;
        };
        EndTransactionResponse response = loop.await(coordinators.changeSoon(
                id.name(), nameOfEnd(commit), TransactionServiceGrpc.getEndTransactionMethod(), counted));
        id.advance(response.getProducer());
        due = Due.NOTHING;
    }

    private static String nameOfEnd(boolean commit) {
        return commit ? "a commit" : "an abort";
    }

    private QuorateException asAbort(QuorateException cause) {
        return notApplied("is aborted", cause, cause.getMessage());
    }

    private QuorateException notApplied(String state, QuorateException cause, @Nullable String why) {
        return about(
                state + ": " + why, cause, cause.isTransient() || PASSING.contains(cause.kind()), Outcome.NOT_APPLIED);
    }

    private QuorateException about(String state, QuorateException cause, boolean passes, Outcome outcome) {
        String text = "the transaction of '" + id.name() + "' " + state;
        return new QuorateException(cause.reason(), text, passes, outcome, cause, cause.metadata(), null);
    }

    @Override
    public void close() {
        loop.checkNotCurrent();
        closed = true;
        producers.closeAll();
    }
}
