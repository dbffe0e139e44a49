/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.seam.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The time for which one request may go on, before the loop serves its timers and sockets again. A task does not give them
 * that chance, because it runs in the same turn. Event loop only.
 */
public final class Slice {
    static final long NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Clock clock;
    private final Executor laterTurn;
    private long startNanos;
    private boolean looked;

    Slice(Clock clock, Executor laterTurn) {
        this.clock = clock;
        this.laterTurn = laterTurn;
        this.startNanos = clock.nanoTime();
    }

    public boolean isOver() {
        return clock.nanoTime() - startNanos >= NANOS;
    }

    /** As {@link #isOver}, for a caller that must find its place again in each slice. That search could use it all up. */
    public boolean isOverSinceFirstLook() {
        if (!looked) {
            looked = true;
            startNanos = clock.nanoTime();
        }
        return isOver();
    }

    /** Runs the step in the request's next slice, even if the client has gone. */
    public void awaitNext(Runnable step) {
        laterTurn.execute(() -> {
            startNanos = clock.nanoTime();
            looked = false;
            step.run();
        });
    }
}
