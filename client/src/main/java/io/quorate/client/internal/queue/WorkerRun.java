/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.queue;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Backoff;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.queue.Worker;
import io.quorate.client.queue.WorkerConfig;
import io.quorate.v1.QueueRecord;
import io.quorate.v1.QueueServiceGrpc;
import io.quorate.v1.ReceiveRequest;
import io.quorate.v1.ReceiveResponse;
import io.quorate.v1.SettleRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Takes records for a worker's free threads, and sends the messages of its {@link Locks}. Each event leads to
 * {@link #advance}. Loop only, except where a method says otherwise.
 *
 * <p>At most one Receive is under way. It carries the acceptances that are due, so a busy worker needs one call and one
 * flush for a job. They take effect at once, even if the call then waits for records.
 */
final class WorkerRun {
    /** Short, because a worker that stops awaits the answer. A cancelled call could leave its records locked. */
    private static final int WAIT_MILLIS = 1_000;

    private static final long NO_NODE_PAUSE_NANOS = MILLISECONDS.toNanos(50);

    private final Cluster cluster;
    private final ClientLoop loop;
    private final String queue;
    private final WorkerConfig config;
    private final Executor threads;
    private final LoopTasks tasks;
    private final WorkerRoute route;
    private final Locks locks;
    private final Backoff backoff;
    private final CompletableFuture<Optional<Throwable>> ended;
    /** The jobs that occupy a thread, with the timers of their processing timeouts. */
    private final Map<Delivery, Future<?>> running = new HashMap<>();

    private Worker.@Nullable Handler handler;
    private volatile boolean stopping;
    private Optional<Throwable> failure = Optional.empty();
    private long jobsLeft;
    /** Whether a Receive is under way, or the pause after one that has failed. */
    private boolean receiving;

    private long idleSinceNanos;
    private boolean advancePlanned;
    private Optional<Future<?>> nextMessage = Optional.empty();
    private Optional<Future<?>> lastDeadline = Optional.empty();

    WorkerRun(Cluster cluster, String queue, WorkerConfig config, int firstNode, Executor threads) {
        this.cluster = cluster;
        this.loop = cluster.loop();
        this.queue = queue;
        this.config = config;
        this.threads = threads;
        this.tasks = new LoopTasks(loop, bug -> abandon(Failure.local("INTERNAL", "a bug in the client: " + bug)));
        WorkerEvents events = new WorkerEvents(cluster, queue, config.listener());
        this.route = new WorkerRoute(cluster, tasks, events, firstNode);
        this.locks = new Locks(cluster, route, events);
        this.backoff = cluster.newBackoff();
        this.ended = loop.newFuture();
        this.jobsLeft = config.maxJobs();
    }

    /** Completes with the QuorateException or Error that has ended the run, if any has. Any thread. */
    CompletableFuture<Optional<Throwable>> ended() {
        return ended;
    }

    /** Any thread. */
    void start(Worker.Handler work) {
        post(() -> {
            handler = work;
            idleSinceNanos = loop.nanoTime();
        });
    }

    /** Any thread. */
    void stop() {
        stopping = true;
        post(() -> {});
    }

    /** Whether a job still runs, or is not settled yet. */
    boolean hasJobs() {
        return !locks.isEmpty() || !running.isEmpty();
    }

    /** Interrupts the handlers, and ends the run without settling its jobs. */
    void abandon(Failure cause) {
        if (hasJobs() || !stopping) {
            fail(cause);
        }
        locks.loseAll(cause);
        end();
    }

    private void post(Runnable event) {
        loop.executeUnlessEnded(() -> tasks.guard(() -> {
            event.run();
            // Behind the events that wait already, so that jobs which end together share a call.
            if (!advancePlanned) {
                advancePlanned = true;
                loop.executeUnlessEnded(() -> tasks.guard(this::advance));
            }
        }));
    }

    private void advance() {
        advancePlanned = false;
        if (ended.isDone()) {
            return;
        }
        if (stopping && !hasJobs() && !receiving) {
            end();
            return;
        }
        if (stopping && lastDeadline.isEmpty() && running.keySet().stream().allMatch(Delivery::isCancelled)) {
            Failure late =
                    Failure.local("DEADLINE_EXCEEDED", "the last jobs were not settled " + cluster.withinTimeout());
            lastDeadline = Optional.of(
                    tasks.schedule(Durations.nanos(cluster.config().requestTimeout()), () -> abandon(late)));
        }
        long now = loop.nanoTime();
        locks.leaveSilentNodes(now);
        Optional<NodeConnection> node = route.node();
        node.ifPresent(chosen -> send(chosen, now));
        long pauseNanos = node.isPresent() ? locks.nanosUntilDue(now) : NO_NODE_PAUSE_NANOS;
        nextMessage.ifPresent(timer -> timer.cancel(false));
        nextMessage = pauseNanos == Long.MAX_VALUE
                ? Optional.empty()
                : Optional.of(tasks.schedule(pauseNanos, this::advance));
    }

    private void send(NodeConnection node, long nowNanos) {
        Worker.Handler work = stopping || receiving || running.size() == config.parallelism() ? null : handler;
        Optional<Locks.Message> carried = Optional.empty();
        for (Locks.Message message : locks.takeDue(nowNanos, node)) {
            if (work != null && message.acceptsAndCanWait(MILLISECONDS.toNanos(WAIT_MILLIS))) {
                carried = Optional.of(message);
            } else {
                settle(node, message);
            }
        }
        if (work != null) {
            receive(node, carried, work);
        }
    }

    private void settle(NodeConnection node, Locks.Message message) {
        route.call(
                node,
                QueueServiceGrpc.getSettleMethod(),
                SettleRequest.newBuilder()
                        .setQueue(queue)
                        .setSettle(message.settlements())
                        .build(),
                0,
                answer -> post(() -> message.onAnswer(answer.getFailedList())),
                refusal -> post(() -> message.onFailure(refusal)));
    }

    private void receive(NodeConnection node, Optional<Locks.Message> carried, Worker.Handler work) {
        // Only a Receive without a wait asks every leader. One with settlements reports no outage, and a settlement
        // under way may free the next record of a key.
        boolean canShowIdleness = locks.isEmpty() && isIdle();
        ReceiveRequest.Builder request = ReceiveRequest.newBuilder()
                .setQueue(queue)
                .setTopic(config.topic().orElse(""))
                .setMaxRecords((int) Math.min(jobsLeft, config.parallelism() - running.size()))
                .setWaitMs(canShowIdleness ? 0 : WAIT_MILLIS);
        carried.ifPresent(message -> request.setSettle(message.settlements()));
        receiving = true;

        long askedNanos = loop.nanoTime();
        route.call(
                node,
                QueueServiceGrpc.getReceiveMethod(),
                request.build(),
                MILLISECONDS.toNanos(WAIT_MILLIS),
                answer -> post(() -> {
                    carried.ifPresent(message -> message.onAnswer(answer.getFailedList()));
                    onRecords(answer, askedNanos, work);
                    if (jobsLeft == 0 || (canShowIdleness && isIdle())) {
                        stopping = true;
                    }
                }),
                refusal -> post(() -> {
                    carried.ifPresent(Locks.Message::repeat);
                    onRefusal(refusal);
                }));
    }

    private void onRecords(ReceiveResponse answer, long askedNanos, Worker.Handler work) {
        receiving = false;
        backoff.reset();
        for (QueueRecord record : answer.getRecordsList()) {
            Delivery job = new Delivery(record);
            locks.add(job, askedNanos, answer.getLockMs());
            if (stopping) {
                job.handBack();
                locks.settle(job);
            } else {
                begin(job, work);
            }
        }
    }

    private boolean isIdle() {
        long limitNanos = config.idleTimeout().map(Durations::nanos).orElse(Long.MAX_VALUE);
        return running.isEmpty() && loop.nanoTime() - idleSinceNanos >= limitNanos;
    }

    private void onRefusal(Failure refusal) {
        // An outage says nothing about whether the queue has work.
        idleSinceNanos = loop.nanoTime();
        if (WorkerRoute.mayPass(refusal)) {
            tasks.schedule(
                    Math.max(backoff.nextNanos(), refusal.retryAfterNanos()), () -> post(() -> receiving = false));
        } else {
            receiving = false;
            fail(refusal);
        }
    }

    private void begin(Delivery job, Worker.Handler work) {
        jobsLeft--;
        running.put(job, tasks.schedule(Durations.nanos(config.processingTimeout()), () -> {
            job.cancel(
                    "the job took longer than its timeout of " + Durations.millis(config.processingTimeout()) + " ms");
            advance();
        }));
        threads.execute(() -> {
            try {
                job.handleWith(work);
            } catch (QuorateException | Error error) {
                post(() -> fail(error));
            } finally {
                post(() -> onHandled(job));
            }
        });
    }

    private void onHandled(Delivery job) {
        Optional.ofNullable(running.remove(job)).ifPresent(timer -> timer.cancel(false));
        idleSinceNanos = loop.nanoTime();
        locks.settle(job);
    }

    private void fail(Failure cause) {
        fail(cause.toException("worker of queue '" + queue + "'", Outcome.UNKNOWN));
    }

    private void fail(Throwable cause) {
        failure = failure.or(() -> Optional.of(cause));
        stopping = true;
    }

    private void end() {
        nextMessage.ifPresent(timer -> timer.cancel(false));
        lastDeadline.ifPresent(timer -> timer.cancel(false));
        ended.complete(failure);
    }
}
