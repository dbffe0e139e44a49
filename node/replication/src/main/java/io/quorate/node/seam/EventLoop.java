/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.seam;

import java.util.concurrent.Executor;

/**
 * The one thread that runs all replicas, services and callbacks of a node. Any thread may call {@link #execute}. Tasks
 * run in the order of submission, after the I/O events that are already waiting.
 */
public interface EventLoop extends Executor {
    interface Timer {
        /** On the loop, this keeps the task from running even if it is due. It does nothing once the task has run. */
        void cancel();
    }

    /** Runs the task once, on the loop, {@code delayNanos} from now or later. Any delay is valid. */
    Timer schedule(long delayNanos, Runnable task);

    Clock clock();

    boolean inEventLoop();

    /**
     * Returns how many times longer the loop's work since the last call has taken, because its thread waited for a
     * core. It is 1 if that is unknown. Call it on the loop.
     */
    default double slowdown() {
        return 1;
    }
}
