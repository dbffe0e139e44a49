/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import io.quorate.node.seam.Clock;
import io.quorate.node.seam.EventLoop;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;

/** An event loop whose time passes only when a test says so. */
public final class ManualLoop implements EventLoop, Clock {
    private record Task(long dueNanos, long number, Runnable work) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::number));
    private long nowNanos;
    private long scheduled;

    /** Runs all tasks that become due within this time. */
    public void advance(Duration time) {
        long end = nowNanos + time.toNanos();
        while (!tasks.isEmpty() && tasks.element().dueNanos() <= end) {
            Task task = tasks.remove();
            nowNanos = task.dueNanos();
            task.work().run();
        }
        nowNanos = end;
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    @Override
    public Timer schedule(long delayNanos, Runnable work) {
        Task task = new Task(nowNanos + delayNanos, scheduled++, work);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    @Override
    public Clock clock() {
        return this;
    }

    @Override
    public boolean inEventLoop() {
        return true;
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return Duration.ofNanos(nowNanos).toMillis();
    }
}
