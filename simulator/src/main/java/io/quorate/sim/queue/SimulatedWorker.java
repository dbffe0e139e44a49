/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.door.access.Action;
import io.quorate.node.replication.queue.Settlement;
import io.quorate.raft.Prng;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.Machine;
import io.quorate.sim.time.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The habits that the workers of both protocols share. A worker has one request at a time, unless it has given up waiting. */
abstract class SimulatedWorker {
    private static final int PATIENCE_MILLIS = 400;
    private static final int CALM_PATIENCE_MILLIS = 5_000;
    private static final int CALM_RECORDS = 200;
    private static final int POISON_ONE_IN = 13;

    final QueueWorld world;
    final QueueOwner queue;
    final Prng prng;
    final List<Job> held = new ArrayList<>();
    Machine node;

    /** Numbers the requests. Only the first outcome of the newest one lets the worker go on. */
    private int request;

    private long awakeUntilMillis;
    private long renewsUntilMillis;
    private long staysUntilMillis;
    private boolean isBusy;
    private boolean takesNodesInTurn;

    SimulatedWorker(QueueWorld world, QueueOwner queue, Prng prng) {
        this.world = world;
        this.queue = queue;
        this.prng = prng;
        this.node = world.anyNode(prng);
    }

    /** Sends one request, with {@link #call}. */
    abstract void send();

    /** Gives up the connection to the node. */
    abstract void hangUp();

    final void workUntil(long millis) {
        awakeUntilMillis = millis;
        if (!isBusy) {
            next();
        }
    }

    /** Until that time the worker only renews its records, without a slip. */
    void renewAt(Machine leader, long untilMillis) {
        renewsUntilMillis = untilMillis;
        staysUntilMillis = untilMillis;
    }

    private boolean onlyRenews() {
        return !queue.isCalm() && world.nowMillis() < staysUntilMillis;
    }

    private void next() {
        isBusy = world.nowMillis() <= awakeUntilMillis && !(onlyRenews() && held.isEmpty());
        if (isBusy) {
            if (slips(40) || (held.stream().anyMatch(SimulatedWorker::isPoison) && slips(3))) {
                held.clear();
                reconnect();
            }
            send();
        }
    }

    void takeNodesInTurn(boolean inTurn) {
        takesNodesInTurn = inTurn;
    }

    private void reconnect() {
        hangUp();
        List<? extends Machine> nodes = world.nodes();
        node = takesNodesInTurn ? nodes.get((nodes.indexOf(node) + 1) % nodes.size()) : world.anyNode(prng);
    }

    /** @param onAnswer returns whether to stay with the node. It also gets the answers that come too late */
    final <T> void call(Action action, int waitMillis, QueueWorld.Request<T> work, Predicate<Result<T>> onAnswer) {
        int mine = ++request;
        int patience =
                slips(25) ? prng.nextInt(8) : waitMillis + (queue.isCalm() ? CALM_PATIENCE_MILLIS : PATIENCE_MILLIS);
        VirtualTime.Event timeout = world.after(patience, () -> goOn(mine, false));
        world.ask(node, action, work, result -> {
            timeout.cancel();
            Violation.require(
                    !result.isRefusedAs(Reason.INVALID_ARGUMENT),
                    Invariant.ANSWER_PLAUSIBLE,
                    "a worker gets %s",
                    result);
            goOn(mine, onAnswer.test(result));
        });
    }

    private void goOn(int mine, boolean stays) {
        if (mine == request) {
            request++;
            if (!stays) {
                reconnect();
            }
            world.after(drawPauseMillis(), this::next);
        }
    }

    private int drawPauseMillis() {
        if (held.isEmpty()) {
            return prng.nextInt(120);
        }
        int lockMillis = held.get(0).lockMillis();
        if (!isInLongJob() && slips(12)) {
            renewsUntilMillis = world.nowMillis() + prng.nextInt(1_200);
        }
        return prng.nextInt(slips(20) ? 2 * lockMillis : isInLongJob() ? lockMillis / 2 : queue.isCalm() ? 2 : 30);
    }

    final boolean isInLongJob() {
        return !queue.isCalm() && !held.isEmpty() && world.nowMillis() < renewsUntilMillis;
    }

    /** True once in so many times, until the faults end. */
    final boolean slips(int oneIn) {
        return !queue.isCalm() && !onlyRenews() && prng.nextInt(oneIn) == 0;
    }

    private static boolean isPoison(Job job) {
        return job.receipt.offset() % POISON_ONE_IN == POISON_ONE_IN / 2;
    }

    final Settlement.Action drawAction(Job job) {
        if (isInLongJob() || slips(12)) {
            return Settlement.Action.RENEW;
        }
        if (slips(isPoison(job) ? 1 : 6)) {
            return Settlement.Action.RELEASE;
        }
        return slips(10) ? Settlement.Action.REJECT : Settlement.Action.ACCEPT;
    }

    final int drawMaxRecords() {
        return queue.isCalm() ? CALM_RECORDS : 1 + prng.nextInt(6);
    }

    final int drawMaxBytes() {
        return slips(8) ? 1 + prng.nextInt(500) : 1 << 18;
    }

    final int drawWaitMillis() {
        return slips(6) ? 0 : slips(4) ? 1_000 : prng.nextInt(400);
    }
}
