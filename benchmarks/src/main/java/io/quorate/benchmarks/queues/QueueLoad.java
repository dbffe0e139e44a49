/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.queues;

import io.quorate.benchmarks.peers.Contender;
import io.quorate.benchmarks.peers.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The workers of one queue, which accept each record at once. */
final class QueueLoad {
    private static final int IN_FLIGHT = 500;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<WorkQueue.Worker> workers = new ArrayList<>();
    private final WorkQueue queue;
    private final Load writer;
    private final AtomicLong received = new AtomicLong();
    private final int recordsPerCall;
    private final List<Double> commitsPerRecord = new ArrayList<>();
    private double lastRate;

    QueueLoad(WorkQueue queue, int workerCount, int recordsPerCall) throws Exception {
        this.queue = queue;
        this.writer = new Load(queue);
        this.recordsPerCall = recordsPerCall;
        for (int i = 0; i < workerCount; i++) {
            workers.add(queue.worker(recordsPerCall));
        }
    }

    Load writer() {
        return writer;
    }

    /** Appends a backlog, and then measures the workers until the turn or the backlog ends. */
    double recordsPerSecond(Duration turn) throws Exception {
        // No worker may find the queue empty, because it would wait.
        int reserve = 2 * workers.size() * recordsPerCall;
        long before = received.get();
        long wanted = before + reserve + (long) (lastRate * turn.toMillis() / 1_000);
        long deadline = System.nanoTime() + 2 * turn.toNanos();
        while (writer.appended() < before + reserve + IN_FLIGHT
                || (writer.appended() < wanted && System.nanoTime() - deadline < 0)) {
            writer.fillTo(writer.appended() + IN_FLIGHT);
        }
        long end = writer.appended() - reserve;
        long commits = queue.commits();
        long start = System.nanoTime();
        List<Callable<Long>> tasks = new ArrayList<>();
        workers.forEach(worker -> tasks.add(() -> {
            do {
                received.addAndGet(awaitRecords(worker));
            } while (received.get() < end && System.nanoTime() - start < turn.toNanos());
            worker.accept();
            return System.nanoTime() - start;
        }));
        long nanos = 0;
        for (Future<Long> task : threads.invokeAll(tasks)) {
            nanos = Math.max(nanos, task.get());
        }
        lastRate = (received.get() - before) * 1e9 / nanos;
        commitsPerRecord.add((double) (queue.commits() - commits) / (received.get() - before));
        return lastRate;
    }

    List<Double> lastCommitsPerRecord(int turns) {
        return commitsPerRecord.subList(commitsPerRecord.size() - turns, commitsPerRecord.size());
    }

    /** Returns the median time from the start of an append until a waiting worker has the record. */
    double idleMillis(Duration turn) throws Exception {
        WorkQueue.Worker worker = workers.get(0);
        List<Long> waits = new ArrayList<>();
        long start = System.nanoTime();
        do {
            Future<Long> arrival = threads.submit(() -> {
                awaitRecords(worker);
                return System.nanoTime();
            });
            // The worker's call must be waiting by then.
            TimeUnit.MILLISECONDS.sleep(10);
            long sent = System.nanoTime();
            writer.fillTo(writer.appended() + 1);
            waits.add(arrival.get() - sent);
            worker.accept();
        } while (System.nanoTime() - start < turn.toNanos());
        return waits.stream().sorted().toList().get(waits.size() / 2) / 1e6;
    }

    static int awaitRecords(WorkQueue.Worker worker) throws Exception {
        long deadline = System.nanoTime() + Contender.PATIENCE.toNanos();
        while (System.nanoTime() - deadline < 0) {
            int records = worker.next();
            if (records > 0) {
                return records;
            }
        }
        throw new IllegalStateException("a worker got no record for " + Contender.PATIENCE);
    }

    void end() throws Exception {
        threads.shutdownNow();
        queue.delete();
    }
}
