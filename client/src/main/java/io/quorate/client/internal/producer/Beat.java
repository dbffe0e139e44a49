/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.LoopTasks;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The one timer by which all parts of a producer look at the clock while they have unfinished work. Loop only. */
final class Beat {
    interface Part {
        /** Runs the calls of this part, and reports their bugs. */
        LoopTasks tasks();

        void onBeat();
    }

    private static final long LONGEST_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LoopTasks tasks;
    private final long periodNanos;
    private final Set<Part> waiting = new LinkedHashSet<>();
    private boolean scheduled;
    private boolean stopped;

    Beat(LoopTasks tasks, Duration deliveryTimeout) {
        this.tasks = tasks;
        this.periodNanos = Math.min(LONGEST_PERIOD_NANOS, Durations.nanos(deliveryTimeout) / 4 + 1);
    }

    /** Calls the part once, at the next beat. Returns false if it had asked for that already. */
    boolean request(Part part) {
        if (!scheduled) {
            scheduled = true;
            tasks.schedule(periodNanos, this::beat);
        }
        return waiting.add(part);
    }

    private void beat() {
        scheduled = false;
        for (Part part : List.copyOf(waiting)) {
            if (!stopped) {
                waiting.remove(part);
                part.tasks().guard(part::onBeat);
            }
        }
    }

    void stop() {
        stopped = true;
    }
}
