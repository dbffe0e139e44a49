/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.NodeApi;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.time.VirtualTime;
import java.util.function.Consumer;

/**
 * A connection from a client to one process of a node. Messages arrive whole and in order in both directions. Requests
 * run on the node's loop, and answers run as events of the client. Once either side is gone, no answer arrives. The
 * client notices that only by its timeout.
 */
public final class ClientPort {
    private final VirtualTime time;
    private final SimulatedNode node;
    private final int nodeStarts;
    private final long latencyNanos;
    private boolean closed;

    ClientPort(VirtualTime time, SimulatedNode node, long latencyNanos) {
        this.time = time;
        this.node = node;
        this.nodeStarts = node.starts();
        this.latencyNanos = latencyNanos;
    }

    public SimulatedNode node() {
        return node;
    }

    public boolean isOpen() {
        return !closed;
    }

    /** Runs {@code request} on the node's loop, if the request gets there. */
    public void call(Consumer<NodeApi> request) {
        time.schedule(latencyNanos, "client-request", () -> {
            if (!closed && node.starts() == nodeStarts) {
                node.onLoop(request);
            }
        });
    }

    /** Runs {@code answer} at the client, unless the connection is closed by then. Called on the node's loop. */
    public void reply(Runnable answer) {
        time.schedule(latencyNanos, "client-reply", () -> {
            if (!closed) {
                answer.run();
            }
        });
    }

    /** Drops all further answers. Requests that have reached the node may still be carried out. */
    public void close() {
        closed = true;
    }

    /** As {@link #close}, and runs {@code atNode} on the node's loop when the node notices it. */
    public void hangUp(Runnable atNode) {
        close();
        time.schedule(latencyNanos, "client-hangs-up", () -> {
            if (node.starts() == nodeStarts) {
                node.onLoop(api -> atNode.run());
            }
        });
    }
}
