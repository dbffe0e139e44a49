/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.queue;

import static java.util.Objects.requireNonNull;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.consumer.HandlerThreads;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.queue.Worker;
import io.quorate.client.queue.WorkerConfig;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** The application's side of a {@link WorkerRun}: it has the handlers' threads, and waits for the end. */
public final class QueueWorker implements Worker {
    /** How often closing looks for a handler that has called {@code System.exit}, and so waits for the shutdown hooks. */
    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ClientLoop loop;
    private final String queue;
    private final HandlerThreads threads;
    private final WorkerRun run;
    private final AtomicBoolean started = new AtomicBoolean();

    /**
     * Loop only.
     *
     * @param firstNode the id of the node to call first; 0: any
     * @param open has this worker until it has ended
     */
    public QueueWorker(Cluster cluster, String queue, WorkerConfig config, int firstNode, Set<QueueWorker> open) {
        this.loop = cluster.loop();
        this.queue = queue;
        this.threads = HandlerThreads.pooled(config.parallelism());
        this.run = new WorkerRun(cluster, queue, config, firstNode, threads::execute);
        open.add(this);
        run.ended().whenComplete((failure, abandoned) -> {
            threads.close();
            open.remove(this);
        });
    }

    @Override
    public void run(Handler handler) {
        requireNonNull(handler, "handler");
        loop.checkNotCurrent();
        if (started.getAndSet(true)) {
            throw new IllegalStateException(
                    "a worker runs only once; WorkerConfig.withParallelism gives it more threads");
        }
        run.start(handler);
        try {
            loop.await(run.ended()).ifPresent(failure -> {
                if (failure instanceof Error error) {
                    throw error;
                }
                throw (QuorateException) failure.fillInStackTrace();
            });
        } finally {
            stop();
        }
    }

    @Override
    public void stop() {
        run.stop();
    }

    @Override
    public void close() {
        loop.checkNotCurrent();
        stop();
        awaitEnd(Long.MAX_VALUE);
    }

    /** Waits for a stopped worker while its client closes. Returns an error if it had to interrupt jobs or leave them unsettled. */
    public Optional<QuorateException> endWithin(long nanos) {
        Failure closed = Failure.local("UNAVAILABLE", "the client was closed before the last jobs were settled");
        try {
            if (awaitEnd(nanos)) {
                return Optional.empty();
            }
            AtomicBoolean hadJobs = new AtomicBoolean();
            loop.finishUnlessBlocked(loop.nanoTime() + ROUND_NANOS, () -> {
                hadJobs.set(run.hasJobs());
                run.abandon(closed);
            });
            return hadJobs.get()
                    ? Optional.of(closed.toException("worker of queue '" + queue + "'", Outcome.UNKNOWN))
                    : Optional.empty();
        } catch (QuorateException interrupted) {
            loop.executeUnlessEnded(() -> run.abandon(closed));
            return Optional.of(interrupted);
        }
    }

    private boolean awaitEnd(long nanos) {
        for (long left = nanos; left > 0 && !run.ended().isDone(); left -= ROUND_NANOS) {
            if (threads.includeCurrent() || threads.isAnyExiting()) {
                return false;
            }
            Futures.await(run.ended(), Math.min(left, ROUND_NANOS));
        }
        return run.ended().isDone();
    }
}
