/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.time;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A node's thread for blocking work, on virtual time. Tasks run in order, each after its own latency. All effects of a
 * task happen at one instant; only the simulated disk can crash in between. The result may reach the loop later, as
 * when a real thread is descheduled.
 */
public final class VirtualExecutor implements Executor {
    private final VirtualTime time;
    private final VirtualLoop loop;
    private final LongSupplier latencyNanos;
    private final LongSupplier reportNanos;
    private final String label;
    private final Consumer<Throwable> onThrown;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    /** The action of the scheduled event: run a task, or report its result. */
    private Runnable step = this::work;

    private LongSupplier spentNanos = () -> 0;
    private boolean busy;
    private boolean overdue;
    private long overdueSinceNanos;
    private int pauses;
    private boolean dead;

    /**
     * @param latencyNanos draws the time until a task is done
     * @param reportNanos  draws the further time until the loop gets the result
     */
    public VirtualExecutor(
            VirtualTime time,
            VirtualLoop loop,
            LongSupplier latencyNanos,
            LongSupplier reportNanos,
            String label,
            Consumer<Throwable> onThrown) {
        this.time = time;
        this.loop = loop;
        this.latencyNanos = latencyNanos;
        this.reportNanos = reportNanos;
        this.label = label;
        this.onThrown = onThrown;
    }

    @Override
    public void execute(Runnable task) {
        if (dead) {
            return;
        }
        tasks.add(task);
        startNext();
    }

    /**
     * Holds tasks back until the matching {@link #resume}. Pauses nest, since a paused process's disk may also hang.
     */
    public void pause() {
        pauses++;
    }

    public void resume() {
        pauses--;
        if (overdue && pauses == 0) {
            overdue = false;
            time.schedule(0, label, this::onEvent);
        }
    }

    /** How long a due task has been waiting for the end of a pause; 0 if none is waiting. */
    public long overdueNanos() {
        return overdue && !dead ? time.nowNanos() - overdueSinceNanos : 0;
    }

    /** Delays each result by the amount that {@code spentNanos} grows during its task. */
    public void charge(LongSupplier spentNanos) {
        this.spentNanos = spentNanos;
    }

    /** The tasks that wait or run. */
    int load() {
        return tasks.size() + (busy ? 1 : 0);
    }

    public void kill() {
        dead = true;
        tasks.clear();
    }

    private void startNext() {
        if (!busy && !tasks.isEmpty()) {
            busy = true;
            step = this::work;
            time.schedule(latencyNanos.getAsLong(), label, this::onEvent);
        }
    }

    private void onEvent() {
        if (dead) {
            return;
        }
        if (pauses > 0) {
            overdue = true;
            overdueSinceNanos = time.nowNanos();
            return;
        }
        step.run();
    }

    private void work() {
        List<Runnable> reports = new ArrayList<>();
        long spentBefore = spentNanos.getAsLong();
        loop.holdBack(reports);
        try {
            tasks.remove().run();
        } catch (Throwable thrown) {
            onThrown.accept(thrown);
        } finally {
            loop.stopHoldingBack();
        }
        long lateNanos = reportNanos.getAsLong();
        long delayNanos = spentNanos.getAsLong() - spentBefore + (reports.isEmpty() ? 0 : lateNanos);
        if (delayNanos == 0) {
            report(reports);
        } else {
            step = () -> report(reports);
            time.schedule(delayNanos, label, this::onEvent);
        }
    }

    private void report(List<Runnable> reports) {
        reports.forEach(loop::execute);
        busy = false;
        startNext();
    }
}
