/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.node.door.Door;
import io.quorate.node.queues.admin.QueueLimits;
import io.quorate.node.replication.group.ReplicaObserver;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A machine with or without the checkers of one history, for the clients that work with both. */
public interface Machine {
    /** Runs a client's request on the node's loop. It is lost if the node is down. Each process has another door. */
    void atDoor(Consumer<Door> request);

    /** Sets the limits of queues, and gives each process a further observer, from the next start on. */
    void configure(QueueLimits limits, Supplier<ReplicaObserver> observers);
}
