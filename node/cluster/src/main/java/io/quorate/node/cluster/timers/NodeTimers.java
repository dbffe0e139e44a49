/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.timers;

import io.quorate.node.seam.EventLoop;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Keeps the timers of a node's recurring jobs, so that they can be cancelled together. Event loop only. */
public final class NodeTimers {
    public enum Job {
        FOUNDING,
        GOSSIP,
        HOUSEKEEPING,
        MOVES,
        SERVICES,
        JOURNAL,
        SET_ASIDE,
        NEWER_COPIES,
        STAMP_RENEWAL,
        OPEN_RETRY,
        REGISTRY_RETRY
    }

    private final EventLoop loop;
    private final Map<Job, EventLoop.Timer> timers = new EnumMap<>(Job.class);
    private boolean stopped;

    public NodeTimers(EventLoop loop) {
        this.loop = loop;
    }

    /** Runs the task once, after the delay. */
    public void schedule(Job job, long delayMillis, Runnable task) {
        if (!stopped) {
            timers.put(job, loop.schedule(TimeUnit.MILLISECONDS.toNanos(delayMillis), task));
        }
    }

    /** Runs the task repeatedly, with a pause before each run. */
    public void repeat(Job job, long pauseMillis, Runnable task) {
        schedule(job, pauseMillis, () -> {
            task.run();
            repeat(job, pauseMillis, task);
        });
    }

    public void cancel(Job job) {
        EventLoop.Timer timer = timers.remove(job);
        if (timer != null) {
            timer.cancel();
        }
    }

    /** Cancels all timers. Tasks that are scheduled afterwards never run. */
    public void stop() {
        stopped = true;
        timers.values().forEach(EventLoop.Timer::cancel);
        timers.clear();
    }
}
