/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.kafka.wire.Connection;
import io.quorate.node.seam.EventLoop;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Sends a client away that keeps asking a cut-off node for leaders. Clients prefer a connection that they have, and
 * would ask on it until the cut ends, although the other nodes have elected a leader. Event loop only.
 */
final class StrandedClient {
    /** A short loss of contact costs no connection. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Connection connection;
    private OptionalLong sinceNanos = OptionalLong.empty();

    StrandedClient(Connection connection) {
        this.connection = connection;
    }

    /** @param isUseless whether the answer lacks a leader while this node is cut off */
    void onAnswered(boolean isUseless, EventLoop loop) {
        long now = loop.clock().nanoTime();
        sinceNanos = isUseless ? OptionalLong.of(sinceNanos.orElse(now)) : OptionalLong.empty();
        if (now - sinceNanos.orElse(now) >= PATIENCE_NANOS) {
            // The answer leaves first, because it lists the other nodes.
            loop.execute(() -> connection.close(
                    "this node has no contact with a majority and knows no leader, so the client must ask another"));
        }
    }
}
