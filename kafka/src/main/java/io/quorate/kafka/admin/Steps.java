/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.kafka.wire.Request;
import io.quorate.node.seam.EventLoop;
import java.util.Iterator;
import java.util.List;

/**
 * Runs the parts of one request one after another, each in a task of its own. So a request with many parts takes one
 * place of its user's quota, and does not hold up the event loop. The rest is dropped if the client has gone.
 */
final class Steps {
    interface Step {
        void run(Runnable done);
    }

    private Steps() {}

    static void run(EventLoop loop, Request<?> request, List<Step> steps, Runnable then) {
        run(loop, request, steps.iterator(), then);
    }

    private static void run(EventLoop loop, Request<?> request, Iterator<Step> steps, Runnable then) {
        if (steps.hasNext() && !request.connection().isClosed()) {
            steps.next()
                    .run(() -> loop.execute(() -> request.connection().guard(() -> run(loop, request, steps, then))));
        } else {
            then.run();
        }
    }
}
