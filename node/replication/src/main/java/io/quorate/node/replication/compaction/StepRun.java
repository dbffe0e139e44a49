/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.StorageException;
import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.disk.GroupCommit;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.sweep.Step;
import io.quorate.node.seam.GuardedLoop;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one step of a leader, from its settings to its manifest.
 *
 * <ol>
 *   <li>It passes the registry's barrier. The input was chosen before, so a step never drops a record that was appended
 *       after compaction was switched off.
 *   <li>It works in the background, piece by piece, with pauses while the node has appends.
 *   <li>It lets the members finish their copies, if the step removes packs that they may lack.
 *   <li>It makes the replica hold the new base.
 * </ol>
 *
 * <p>The step ends early as soon as it is not wanted any more. Event loop only.
 */
final class StepRun {
    private static final Logger LOG = LoggerFactory.getLogger(StepRun.class);

    /** Limits a piece of work during which the node has flushed appends. */
    private static final long BYTES_PER_SECOND = 512 << 20;

    /** A pause then also lasts at least this part of the work before it, so a slow disk has time for the appends. */
    private static final int WORK_PER_PAUSE = 3;

    /** A step waits for the members for this many times their patience. Then other partitions get their turn. */
    private static final int LONGEST_WAIT = 6;

    private static final long LOOK_NANOS = 10_000_000;

    enum Outcome {
        HELD,
        GIVEN_UP,
        NO_ROOM,
        FAILED
    }

    /**
     * @param begin runs in the background, and returns nothing if there is nothing to do
     * @param finish completes the manifest that the step has made, on the event loop
     * @param detachable present if the work waits for the bucket. It is then the step's only way to the disk
     */
    record Plan(
            StepName name,
            Function<LogStore, Optional<Step>> begin,
            UnaryOperator<Manifest> finish,
            boolean awaitsMembers,
            Optional<DetachableShelf> detachable) {}

    private final PartitionReplica partition;
    private final Replica replica;
    private final GuardedLoop loop;
    private final LocalBase local;
    private final Members members;
    private final Plan plan;
    private final BooleanSupplier isWanted;
    private final Consumer<Outcome> onEnded;
    private @Nullable Step step;

    /** True while no task is under way but one that waits for the bucket, so that the step can end at once. */
    private boolean isWaiting;

    private boolean isInBucket;

    private boolean hasEnded;

    /** The caller has claimed the files. */
    StepRun(
            PartitionReplica partition,
            LocalBase local,
            Members members,
            Plan plan,
            BooleanSupplier isWanted,
            Consumer<Outcome> onEnded) {
        this.partition = partition;
        this.replica = partition.replica();
        this.loop = replica.context().loop();
        this.local = local;
        this.members = members;
        this.plan = plan;
        this.isWanted = isWanted;
        this.onEnded = onEnded;
    }

    void start(Compactor.Registry registry) {
        isWaiting = true;
        registry.whenCurrent(isCurrent -> resume(isCurrent ? this::begin : this::giveUp));
    }

    /** Ends the step soon if it is not wanted any more. */
    void stopIfUnwanted() {
        if (isWaiting && !isWanted.getAsBoolean()) {
            giveUp();
        }
    }

    private void resume(Runnable next) {
        if (hasEnded) {
            return;
        }
        isWaiting = false;
        if (isWanted.getAsBoolean()) {
            guarded(next);
        } else {
            giveUp();
        }
    }

    /** A bug fails the replica, but must not keep the node's turn. */
    private void guarded(Runnable next) {
        boolean isDone = replica.answer(
                () -> {
                    next.run();
                    return true;
                },
                () -> false);
        if (!isDone) {
            end(Outcome.FAILED);
        }
    }

    private void pause(long nanos, Runnable next) {
        isWaiting = true;
        loop.schedule(nanos, () -> resume(next));
    }

    private void begin() {
        onLog(plan.begin(), begun -> {
            step = begun.orElse(null);
            resume(() -> begun.ifPresentOrElse(this::work, this::giveUp));
        });
    }

    private void work(Step begun) {
        if (begun.isDone()) {
            awaitMembers(begun, members.nowNanos());
            return;
        }
        long startNanos = members.nowNanos();
        GroupCommit flushes = replica.context().turns().flushes();
        long flushSteps = flushes.steps();
        Consumer<Long> then = bytes -> {
            long tookNanos = members.nowNanos() - startNanos;
            long dueNanos = bytes * 1_000_000_000 / BYTES_PER_SECOND;
            boolean hasAppends = flushes.isRunning() || flushes.steps() != flushSteps;
            pause(hasAppends ? Math.max(dueNanos - tookNanos, tookNanos / WORK_PER_PAUSE) : 0, () -> work(begun));
        };
        if (plan.detachable().isPresent()) {
            inBucket(begun, then);
        } else {
            onLog(store -> begun.work(), then);
        }
    }

    private void awaitMembers(Step done, long sinceNanos) {
        if (!plan.awaitsMembers() || members.awaited().isEmpty()) {
            install(done);
        } else if (members.nowNanos() - sinceNanos < LONGEST_WAIT * members.patienceNanos()) {
            pause(LOOK_NANOS, () -> awaitMembers(done, sinceNanos));
        } else {
            giveUp();
        }
    }

    /** The manifest is made at once, because its last entry must cover each trim that it notes. */
    private void install(Step done) {
        Manifest next = plan.finish()
                .apply(done.applyTo(replica.base().manifest().successor(plan.name(), replica.appliedId())));
        isWaiting = true;
        // The manifest must know each break that its last entry has passed, and the search sees at least these.
        partition
                .log()
                .generations()
                .findAllBreaks(found -> resume(() -> found.ifOkOrElse(
                        breaks -> local.install(next.withBreaks(breaks), () -> end(Outcome.HELD), this::fail),
                        refusal -> giveUp())));
    }

    private <T> void onLog(Function<LogStore, T> work, Consumer<T> then) {
        replica.access()
                .offload(
                        replica.context().backgroundExecutor(),
                        store -> contained(() -> work.apply(store)),
                        then,
                        this::fail);
    }

    private void inBucket(Step begun, Consumer<Long> then) {
        isWaiting = true;
        isInBucket = true;
        loop.offload(
                replica.context().archive().orElseThrow().setup().uploads(),
                () -> contained(begun::work),
                bytes -> {
                    isInBucket = false;
                    resume(() -> then.accept(bytes));
                },
                fault -> {
                    isInBucket = false;
                    resume(() -> fail(fault));
                });
    }

    /** A step that throws has changed nothing. All replicas would throw alike, so this one must not fail by it. */
    private <T> T contained(Supplier<T> work) {
        try {
            return work.get();
        } catch (StorageException fault) {
            throw fault;
        } catch (RuntimeException unexpected) {
            throw new StorageException(local.shelf().pathOf(plan.name().toString()), "cannot be made", unexpected);
        }
    }

    private void fail(StorageException fault) {
        if (fault instanceof DamagedBaseException damage) {
            replica.baseState().onDamaged(damage);
        } else if (fault instanceof CorruptLogException) {
            replica.health().onReadFailed(fault);
        }
        if (isWanted.getAsBoolean()) {
            LOG.warn(
                    "{} on {}: a step of compaction or tiering has failed: {}",
                    replica.name(),
                    replica.context().self(),
                    fault.getMessage(),
                    fault.getCause() instanceof RuntimeException bug ? bug : null);
        }
        end(fault instanceof DiskFullException ? Outcome.NO_ROOM : Outcome.FAILED);
    }

    private void giveUp() {
        end(Outcome.GIVEN_UP);
    }

    private void end(Outcome outcome) {
        if (hasEnded) {
            return;
        }
        hasEnded = true;
        isWaiting = false;
        Step open = step;
        if (open == null) {
            onEnded.accept(outcome);
        } else {
            Runnable close = isInBucket ? plan.detachable().orElseThrow()::detach : open::close;
            local.tidy(replica.context().backgroundExecutor(), close, () -> onEnded.accept(outcome));
        }
    }
}
