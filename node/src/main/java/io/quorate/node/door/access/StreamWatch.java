/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.quorate.node.api.SecurityMode;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.seam.EventLoop;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Checks all open streams again after each change of users or rules. Unless security is off, it also does so every
 * second, because tokens and certificates expire. Event loop only.
 */
final class StreamWatch {
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this many streams and lanes, other tasks of the loop get their turn. */
    private static final int CHECKS_PER_TASK = 256;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Security security;
    private final EventLoop loop;
    private final Set<GuardedCall<?, ?>> open = new LinkedHashSet<>();

    /** A further change leaves the order as it is, so frequent changes cannot put off the check of a stream. */
    private final Set<GuardedCall<?, ?>> due = new LinkedHashSet<>();

    private EventLoop.Timer period = () -> {};
    private boolean checking;

    StreamWatch(Security security, EventLoop loop) {
        this.security = security;
        this.loop = loop;
    }

    void add(GuardedCall<?, ?> stream) {
        open.add(stream);
    }

    void remove(GuardedCall<?, ?> stream) {
        open.remove(stream);
        due.remove(stream);
    }

    void checkAll() {
        period.cancel();
        if (security.state().mode() != SecurityMode.OFF) {
            period = loop.schedule(PERIOD_NANOS, this::checkAll);
        }
        due.addAll(open);
        if (!checking) {
            checking = true;
            loop.execute(this::checkSome);
        }
    }

    private void checkSome() {
        int checks = 0;
        while (checks < CHECKS_PER_TASK && !due.isEmpty()) {
            GuardedCall<?, ?> next = due.iterator().next();
            due.remove(next);
            checks += next.checkAgain();
        }
        checking = !due.isEmpty();
        if (checking) {
            loop.schedule(PAUSE_NANOS, this::checkSome);
        }
    }
}
