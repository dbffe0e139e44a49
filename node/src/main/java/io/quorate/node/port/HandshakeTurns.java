/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.port;

import io.quorate.node.seam.EventLoop;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Runs the steps of TLS handshakes on a worker, one at a time.
 *
 * <p>The worker checks certificates. But BoringSSL exchanges keys and signs on the event loop, when a step has ended.
 * So the next step starts from a timer, which lets the loop serve its sockets first. A burst of handshakes then delays
 * a heartbeat by one signature, however many connections wait. Event loop only.
 */
final class HandshakeTurns {
    private static final long PAUSE_NANOS = 100_000;

    private final EventLoop loop;
    private final Executor worker;

    /** A connection has one step at a time, so the port's limits bound this queue. */
    private final Set<Runnable> waiting = new LinkedHashSet<>();

    private boolean busy;

    HandshakeTurns(EventLoop loop, Executor worker) {
        this.loop = loop;
        this.worker = worker;
    }

    void add(Runnable step) {
        waiting.add(step);
        if (!busy) {
            next();
        }
    }

    /** Drops the step, unless it has started. */
    void cancel(Runnable step) {
        waiting.remove(step);
    }

    private void next() {
        busy = !waiting.isEmpty();
        if (busy) {
            Runnable step = waiting.iterator().next();
            waiting.remove(step);
            worker.execute(() -> {
                try {
                    step.run();
                } finally {
                    loop.execute(() -> loop.schedule(PAUSE_NANOS, this::next));
                }
            });
        }
    }
}
