/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.raft.Prng;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;

/** Delays requests and loses answers between the writers and the nodes, until the faults end. */
final class Mishaps {
    private static final int[] LATE_MILLIS_MAX = {40, 150, 600, 2_000};
    private static final int IMPATIENCE_MILLIS_MAX = 30;

    private final Clients clients;
    private final Prng prng;
    private int percent;
    private int underWay;

    Mishaps(Clients clients, Prng prng) {
        this.clients = clients;
        this.prng = prng;
        this.percent = prng.nextInt(4) * 12;
    }

    void end() {
        percent = 0;
    }

    boolean hasLateRequests() {
        return underWay > 0;
    }

    /**
     * Sends now or late. The client may give the connection up first, and repeat the request on another one. The node
     * then gets it twice, in either order.
     *
     * @param giveUp may run after the answer, and more than once
     */
    void send(ClientPort port, Runnable send, Runnable giveUp) {
        int drawn = prng.nextInt(100);
        if (drawn < percent * 2 / 3) {
            underWay++;
            int lateMillis = 1 + prng.nextInt(LATE_MILLIS_MAX[prng.nextInt(LATE_MILLIS_MAX.length)]);
            clients.after(lateMillis, "late-request", () -> {
                underWay--;
                send.run();
            });
        } else {
            send.run();
        }
        // A socket tells at once that its node is down.
        if (drawn < percent || port.isReset()) {
            clients.after(prng.nextInt(IMPATIENCE_MILLIS_MAX), "connection-breaks", giveUp);
        } else {
            clients.timeout(giveUp);
        }
    }
}
