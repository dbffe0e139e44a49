/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.raft.Prng;
import io.quorate.sim.workload.Clients;

/**
 * Writes transactions over several partitions, and commits most. Now and then it pauses within one, for longer than its
 * time-out or until a successor has its name, and then goes on as if nothing had happened.
 */
final class TransactionWriter {
    private static final int PAUSE_MILLIS_MAX = 15;
    private static final int REST_MILLIS_MAX = 200;
    private static final int ABORTS_ONE_IN = 4;
    private static final int SLEEPS_ONE_IN = 12;
    private static final int SLEEP_MILLIS_MAX = 1_200;

    private final String name;
    private final TransactionalProducer producer;
    private final TransactionClients all;
    private final Clients clients;
    private final Prng prng;

    /** Whether it begins after the faults, and goes on until it has committed. */
    private final boolean isLast;

    private int toBegin;
    private boolean isDone;

    TransactionWriter(
            String name, int transactions, TransactionalProducer producer, TransactionClients all, Prng prng) {
        this.name = name;
        this.toBegin = transactions;
        this.producer = producer;
        this.all = all;
        this.clients = all.shared().clients();
        this.prng = prng;
        this.isLast = all.isFinished();
    }

    boolean isDone() {
        return isDone;
    }

    void start() {
        if (toBegin == 0 || (all.isFinished() && !isLast)) {
            isDone = true;
        } else if (all.hasPartitions()) {
            producer.begin(() -> write(1 + prng.nextInt(2)));
        } else {
            clients.backOff(prng, this::start);
        }
    }

    private void write(int rounds) {
        producer.write(
                all.drawPartitions(prng),
                isWritten -> pause(() -> {
                    if (isWritten && rounds > 1) {
                        write(rounds - 1);
                    } else {
                        producer.end(isWritten && (isLast || prng.nextInt(ABORTS_ONE_IN) > 0), this::onEnded);
                    }
                }));
    }

    private void pause(Runnable then) {
        if (all.isFinished() && !isLast && prng.nextInt(3) == 0) {
            // The writer dies, and leaves its transaction to the time-out.
            isDone = true;
        } else if (all.isFinished() || prng.nextInt(SLEEPS_ONE_IN) > 0) {
            clients.after(prng.nextInt(PAUSE_MILLIS_MAX), "transaction-pause", then);
        } else {
            if (prng.nextInt(2) == 0) {
                all.startWriter(name, 1 + prng.nextInt(2));
            }
            clients.after(prng.nextInt(SLEEP_MILLIS_MAX), "transaction-sleep", then);
        }
    }

    private void onEnded(boolean hasCommitted) {
        if (hasCommitted) {
            all.readOwnCommit(producer.transaction());
        }
        if (hasCommitted || !isLast) {
            toBegin--;
        }
        // A late request of the last transaction does the most harm if the next one follows at once.
        clients.after(prng.nextInt(2) * prng.nextInt(REST_MILLIS_MAX), "transaction-rest", this::start);
    }

    @Override
    public String toString() {
        return producer.toString();
    }
}
