/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.queue;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.queue.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the log and the application's listener about a worker's jobs and troubles. Loop only. */
final class WorkerEvents {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    private final Cluster cluster;
    private final String queue;
    private final Worker.Listener listener;
    private long quietUntilNanos;

    WorkerEvents(Cluster cluster, String queue, Worker.Listener listener) {
        this.cluster = cluster;
        this.queue = queue;
        this.listener = listener;
        this.quietUntilNanos = cluster.loop().nanoTime();
    }

    void settled(Delivery job) {
        tell(() -> listener.onSettled(job, job.verdict().outcome()));
    }

    void lost(Delivery job, Failure failure) {
        QuorateException cause = failure.toException(job + " of queue '" + queue + "' may come again", Outcome.UNKNOWN);
        LOG.warn("{}", cause.getMessage());
        tell(() -> listener.onLost(job, cause));
    }

    void trouble(Failure failure) {
        long now = cluster.loop().nanoTime();
        if (now - quietUntilNanos >= 0) {
            quietUntilNanos = now + Durations.nanos(cluster.config().requestTimeout());
            QuorateException cause =
                    failure.toException("the worker of queue '" + queue + "' keeps trying", Outcome.UNKNOWN);
            LOG.warn("{}", cause.getMessage());
            tell(() -> listener.onTrouble(cause));
        }
    }

    private void tell(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            LOG.warn("the listener of a worker of queue '{}' has thrown", queue, e);
        }
    }
}
