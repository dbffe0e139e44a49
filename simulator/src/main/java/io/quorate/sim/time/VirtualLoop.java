/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.time;

import io.quorate.node.seam.Clock;
import io.quorate.node.seam.EventLoop;
import io.quorate.raft.Prng;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of one process, on virtual time. Tasks run in order, one per simulated event. So a crash, a pause or
 * another node's event can fall between any two tasks. A killed loop is never used again.
 */
public final class VirtualLoop implements EventLoop {
    /** A timer that has fired but still waits for its turn can be cancelled as well, as on a real loop. */
    private final class VirtualTimer implements Timer, Runnable {
        private @Nullable Runnable task;
        private VirtualTime.@Nullable Event event;

        private VirtualTimer(Runnable task) {
            this.task = task;
        }

        @Override
        public void cancel() {
            task = null;
            pending.remove(this);
            if (event != null) {
                event.cancel();
            }
        }

        @Override
        public void run() {
            pending.remove(this);
            if (task != null) {
                task.run();
            }
        }
    }

    private final VirtualTime time;
    private final NodeClock clock;
    private final Prng prng;
    private final int turnNanosMax;
    private final Consumer<Throwable> onThrown;
    private final String label;
    private final String timerLabel;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final Set<VirtualTimer> pending = new LinkedHashSet<>();
    /** Collects new tasks after {@link #holdBack}; otherwise null. */
    private @Nullable List<Runnable> heldBack;

    private boolean turnScheduled;
    private boolean running;
    private boolean paused;
    private boolean dead;

    /** @param onThrown receives the exceptions of tasks: bugs of the node, or the crash of its simulated disk */
    public VirtualLoop(
            VirtualTime time,
            NodeClock clock,
            Prng prng,
            int turnNanosMax,
            String label,
            Consumer<Throwable> onThrown) {
        this.time = time;
        this.clock = clock;
        this.prng = prng;
        this.turnNanosMax = turnNanosMax;
        this.label = label;
        this.timerLabel = label + "-timer";
        this.onThrown = onThrown;
    }

    @Override
    public void execute(Runnable task) {
        if (dead) {
            return;
        }
        if (heldBack != null) {
            heldBack.add(task);
            return;
        }
        tasks.add(task);
        scheduleTurn();
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        VirtualTimer timer = new VirtualTimer(task);
        pending.add(timer);
        timer.event = time.schedule(clock.toTrueNanos(delayNanos), timerLabel, () -> execute(timer));
        return timer;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public boolean inEventLoop() {
        return running;
    }

    /** Adds new tasks to the given list instead of running them, until {@link #stopHoldingBack}. */
    void holdBack(List<Runnable> into) {
        heldBack = into;
    }

    void stopHoldingBack() {
        heldBack = null;
    }

    /** Freezes the loop, as SIGSTOP does. New tasks wait. */
    public void pause() {
        paused = true;
    }

    public void resume() {
        paused = false;
        scheduleTurn();
    }

    public void kill() {
        dead = true;
        tasks.clear();
        // A late timer would keep all objects of the dead process in memory.
        pending.forEach(timer -> timer.task = null);
    }

    private void scheduleTurn() {
        if (!turnScheduled && !paused && !dead && !tasks.isEmpty()) {
            turnScheduled = true;
            time.schedule(prng.nextInt(turnNanosMax), label, this::runOne);
        }
    }

    private void runOne() {
        turnScheduled = false;
        if (dead || paused) {
            return;
        }
        running = true;
        try {
            tasks.remove().run();
        } catch (Throwable thrown) {
            onThrown.accept(thrown);
        } finally {
            running = false;
        }
        scheduleTurn();
    }
}
