/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;

/**
 * Distributes records without a key, which may go to any partition. Loop only, except where it says otherwise.
 *
 * <p>A partition gets a batch only when it has an open session and room, and the partitions take turns. So a partition
 * without a leader, or with full disks, holds no further record up.
 *
 * <p>A <i>run</i> is the batches that one partition gets in a row. Only those of the last run go to another partition after
 * a refusal. An earlier one waits for its own partition, because another one may have later records already.
 */
final class KeylessRecords implements PartitionSender.Keyless, Beat.Part {
    /** Each round of opening sessions reaches this many times as far as the one before. */
    private static final int OPENING_GROWTH = 8;
    /** Among many partitions one is always idle. So batches wait for more records when this many others are busy. */
    private static final int EAGER_PARTITIONS = 16;

    private final ProducerScope scope;
    private final ClientLoop loop;
    private final LoopTasks tasks;
    private final Accumulator waiting;
    private final IntFunction<PartitionSender> senders;
    private final AtomicBoolean woken = new AtomicBoolean();
    private Optional<Future<?>> lingerTimer = Optional.empty();
    private int turn;
    /** The partitions below this one have been asked to open their sessions. */
    private int sought;

    /** The number of the last run. The first one has 1. */
    private long run;
    /** The partition of that run; -1 before the first one. */
    private int lastTaker = -1;

    private boolean distributing;

    /** @param senders returns the sender of a partition, and creates it if needed */
    KeylessRecords(ProducerScope scope, IntFunction<PartitionSender> senders) {
        this.scope = scope;
        this.loop = scope.cluster().loop();
        this.tasks = new LoopTasks(loop, bug -> failAll(LoopTasks.exception(what(), bug, Outcome.NOT_APPLIED)));
        this.waiting = scope.newAccumulator();
        this.senders = senders;
    }

    /** Any thread. */
    Accumulator accumulator() {
        return waiting;
    }

    /** The accumulator has new records. Any thread. */
    void wake() {
        if (!woken.getAndSet(true)) {
            tasks.execute(this::distribute);
        }
    }

    @Override
    public void onChange() {
        distribute();
    }

    private void distribute() {
        woken.set(false);
        if (distributing) {
            // A partition that was just asked to open its session calls from within. It will call again when the
            // session is open.
            return;
        }
        distributing = true;
        try {
            QuorateException behindFailure = scope.firstFailure().ofUnsentRecords();
            if (behindFailure != null) {
                failAll(behindFailure);
            }
            while (!waiting.isEmpty() && giveOne()) {
                // Each batch goes to the next partition.
            }
        } finally {
            distributing = false;
        }
        if (!waiting.isEmpty()) {
            scope.beat().request(this);
        }
    }

    private boolean giveOne() {
        Optional<PartitionSender> taker = nextTaker();
        if (taker.isEmpty()) {
            return false;
        }
        PendingBatch batch = waiting.poll(mayTakeOpen(taker.get()), Integer.MAX_VALUE);
        if (batch == null) {
            scheduleLinger();
            return false;
        }
        turn = (taker.get().partition() + 1) % scope.spread().partitions();
        if (taker.get().partition() != lastTaker) {
            lastTaker = taker.get().partition();
            run++;
        }
        batch.setRun(run);
        taker.get().take(batch);
        return true;
    }

    /** The next partition in turn that can take a batch now; empty while one is opening its session. */
    private Optional<PartitionSender> nextTaker() {
        int partitions = scope.spread().partitions();
        boolean allStalled = true;
        for (int i = 0; i < partitions; i++) {
            PartitionSender sender = senders.apply((turn + i) % partitions);
            if (sender.isStalled()) {
                continue;
            }
            if (sender.hasRoom()) {
                return Optional.of(sender);
            }
            allStalled = false;
            if (!sender.isOpen()) {
                seekFrom(sender, partitions);
                return Optional.empty();
            }
        }
        return allStalled ? anyStalled(partitions) : Optional.empty();
    }

    /**
     * Opens the session of this partition, and those of the next ones with it. One by one, each partition would cost a
     * round trip, and each dead one the time until it counts as stalled. A producer of one batch opens one session.
     */
    private void seekFrom(PartitionSender first, int partitions) {
        first.seek();
        if (first.partition() >= sought) {
            sought = Math.min(partitions, OPENING_GROWTH * first.partition() + 1);
            for (int next = first.partition() + 1; next < sought; next++) {
                senders.apply(next).seek();
            }
        }
    }

    /** All partitions are stalled. One that has a session gets the batch anyway, and the others try to open theirs. */
    private Optional<PartitionSender> anyStalled(int partitions) {
        Optional<PartitionSender> taker = Optional.empty();
        for (int i = 0; i < partitions; i++) {
            PartitionSender sender = senders.apply((turn + i) % partitions);
            if (taker.isEmpty() && sender.hasRoom()) {
                taker = Optional.of(sender);
            } else if (!sender.isOpen()) {
                sender.seek();
            }
        }
        return taker;
    }

    private boolean mayTakeOpen(PartitionSender taker) {
        OptionalLong oldest = waiting.oldestNanos();
        int partitions = scope.spread().partitions();
        int earlier = Math.floorMod(taker.partition() - Math.min(partitions, EAGER_PARTITIONS), partitions);
        return taker.isIdle() && senders.apply(earlier).isIdle()
                || oldest.isPresent() && scope.hasLingered(oldest.getAsLong());
    }

    private void scheduleLinger() {
        if (lingerTimer.isEmpty()) {
            lingerTimer = Optional.of(tasks.schedule(scope.lingerNanos(), () -> {
                lingerTimer = Optional.empty();
                distribute();
            }));
        }
    }

    @Override
    public LoopTasks tasks() {
        return tasks;
    }

    @Override
    public void onBeat() {
        long now = loop.nanoTime();
        waiting.sealIfBegunBy(now - scope.openNanos());
        long dueBy = now - scope.deliveryNanos();
        for (PendingBatch batch = waiting.pollSealedBy(dueBy); batch != null; batch = waiting.pollSealedBy(dueBy)) {
            scope.reports().fail(batch, late(batch));
        }
        distribute();
    }

    private QuorateException late(PendingBatch batch) {
        PartitionSender next = senders.apply(turn % scope.spread().partitions());
        return DeliveryReports.late(
                what(batch.recordCount()) + " got to no partition within "
                        + Durations.millis(scope.config().deliveryTimeout()) + " ms",
                Outcome.NOT_APPLIED,
                next.outage());
    }

    @Override
    public boolean mayMove(PendingBatch batch) {
        return batch.spread() == PendingBatch.ANYWHERE && batch.run() == run;
    }

    @Override
    public void putBack(List<PendingBatch> batches) {
        waiting.putBack(batches);
    }

    @Override
    public void onGone(Failure failure) {
        failAll(failure.toException(what(), Outcome.NOT_APPLIED));
    }

    /** Makes the flush wait for the records that are here now. */
    void await(Flush flush) {
        waiting.await(flush, Integer.MAX_VALUE);
    }

    /** Stops distributing. The remaining records fail. Returns their number. */
    long close() {
        waiting.close();
        lingerTimer.ifPresent(timer -> timer.cancel(false));
        return failAll(new QuorateException(
                "DEADLINE_EXCEEDED",
                what() + ": the producer was closed before any partition took them",
                true,
                Outcome.NOT_APPLIED,
                null));
    }

    private long failAll(QuorateException error) {
        long records = 0;
        for (PendingBatch batch = waiting.pollAny(); batch != null; batch = waiting.pollAny()) {
            records += batch.recordCount();
            scope.reports().fail(batch, error);
        }
        return records;
    }

    private String what() {
        return "append of records without a key to " + scope.topic();
    }

    private String what(int records) {
        return records + (records == 1 ? " record" : " records") + " without a key for " + scope.topic();
    }
}
