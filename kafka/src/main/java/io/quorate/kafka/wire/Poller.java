/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.seam.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Holds requests until a condition is true or their time is up. One timer serves them all. Event loop only. */
public final class Poller {
    private record Held(BooleanSupplier isReady, long untilNanos, Runnable then) {}

    private final EventLoop loop;
    private final long intervalNanos;
    private List<Held> held = new ArrayList<>();

    public Poller(EventLoop loop, long intervalNanos) {
        this.loop = loop;
        this.intervalNanos = intervalNanos;
    }

    /** Runs {@code then} once, and not before the next poll. */
    public void hold(BooleanSupplier isReady, long untilNanos, Runnable then) {
        keep(new Held(isReady, untilNanos, then));
    }

    private void keep(Held request) {
        if (held.isEmpty()) {
            loop.schedule(intervalNanos, this::poll);
        }
        held.add(request);
    }

    private void poll() {
        List<Held> polled = held;
        held = new ArrayList<>();
        for (Held request : polled) {
            if (request.isReady().getAsBoolean() || loop.clock().nanoTime() - request.untilNanos() >= 0) {
                request.then().run();
            } else {
                keep(request);
            }
        }
    }
}
