/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.raft.Prng;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.List;

/** Delays requests and loses answers between the writers and the nodes, until the faults end. */
final class Mishaps {
    private static final int[] LATE_MILLIS_MAX = {40, 150, 600, 2_000};
    private static final int HELD_MILLIS_MAX = 2_000;
    private static final int IMPATIENCE_MILLIS_MAX = 30;

    private final Clients clients;
    private final Prng prng;
    private int percent;
    private boolean aimsAtElections;
    private int underWay;

    Mishaps(Clients clients, boolean aimsAtElections, Prng prng) {
        this.aimsAtElections = aimsAtElections;
        this.clients = clients;
        this.prng = prng;
        this.percent = prng.nextInt(4) * 10;
        clients.sightings().drew(Trait.PUNCTUAL_TRANSACTIONS, percent == 0);
    }

    void end() {
        percent = 0;
        aimsAtElections = false;
    }

    /** Whether offsets become {@link Strays}. */
    boolean aimsAtElections() {
        return aimsAtElections;
    }

    boolean hasLateRequests() {
        return underWay > 0;
    }

    /**
     * Like {@link #send}, but a late request may also be put among the {@code held} ones. Their owner lets it arrive at a
     * moment at which it can do harm.
     */
    void sendOrHold(ClientPort port, Runnable send, Runnable giveUp, List<Runnable> held) {
        if (prng.nextInt(200) >= percent) {
            send(port, send, giveUp);
            return;
        }
        Runnable once = new Late(send);
        held.add(once);
        clients.after(HELD_MILLIS_MAX, "late-request", once);
        giveUp.run();
    }

    /** A request that is under way until it is run for the first time. */
    private final class Late implements Runnable {
        private final Runnable send;
        private boolean isSent;

        Late(Runnable send) {
            this.send = send;
            underWay++;
        }

        @Override
        public void run() {
            if (!isSent) {
                isSent = true;
                underWay--;
                send.run();
            }
        }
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
            int lateMillis = 1 + prng.nextInt(LATE_MILLIS_MAX[prng.nextInt(LATE_MILLIS_MAX.length)]);
            clients.after(lateMillis, "late-request", new Late(send));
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
