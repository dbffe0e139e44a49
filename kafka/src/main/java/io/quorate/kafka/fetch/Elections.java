/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.wire.Poller;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.Topology;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Holds requests while their partition elects a leader, so that the answer can name the winner. A client that is
 * refused earlier backs off for longer than the election takes. Event loop only.
 */
final class Elections {
    private static final long MAX_HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final EventLoop loop;
    private final Supplier<Optional<Topology>> topology;
    private final Poller poller;

    Elections(EventLoop loop, Supplier<Optional<Topology>> topology) {
        this.loop = loop;
        this.topology = topology;
        this.poller = new Poller(loop, POLL_NANOS);
    }

    /**
     * Runs {@code retry} when a leader is known or the time is up.
     *
     * @param sinceNanos when the request was first refused
     * @return false if the client must get this refusal now
     */
    boolean hold(Refusal refusal, TopicPartition partition, long sinceNanos, Runnable retry) {
        long untilNanos = sinceNanos + MAX_HOLD_NANOS;
        if (refusal.reason() != Reason.NO_LEADER || loop.clock().nanoTime() - untilNanos >= 0) {
            return false;
        }
        poller.hold(() -> hasLeader(partition), untilNanos, retry);
        return true;
    }

    private boolean hasLeader(TopicPartition partition) {
        Topology known = topology.get().orElse(null);
        long groupId = known == null ? 0 : known.groupIdOf(partition.topic(), partition.partition());
        return known != null && groupId != 0 && known.leaderOf(groupId).nodeId() != 0;
    }
}
