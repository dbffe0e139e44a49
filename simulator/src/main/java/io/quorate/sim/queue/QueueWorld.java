/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.login.Credentials;
import io.quorate.raft.Prng;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.Machine;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.ClientPort;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The run in which queues work.
 *
 * @param hasExactClocks if not, a lock may be a sixth shorter, and no due time is checked
 * @param topics gives those that the queues should have now
 * @param mayBeCompacted tests a topic
 */
public record QueueWorld(
        VirtualTime time,
        List<? extends Machine> nodes,
        Sightings sightings,
        Timeline timeline,
        boolean hasExactClocks,
        Supplier<List<String>> topics,
        Predicate<String> mayBeCompacted,
        GivenUp givenUp) {

    /** Less than most commits take, so that an answer which comes too early is seen before its entry. */
    private static final long LATENCY_NANOS = 200_000;

    /** The work of a request, on the node's loop. */
    interface Request<T> {
        void run(Door door, Grant grant, Consumer<Result<T>> answer);
    }

    /** The answer comes in an event of its own, where no part of a node can catch a violation. It may never come. */
    <T> void ask(Machine node, Action action, Request<T> request, Consumer<Result<T>> answer) {
        node.atDoor(door -> ClientPort.<T>enter(
                door,
                Credentials.NONE,
                action,
                (grant, done) -> request.run(door, grant, done),
                result -> time.schedule(LATENCY_NANOS, "queue-answer", () -> {
                    Violation.require(
                            !result.isRefusedAs(Reason.INTERNAL), Invariant.ANSWER_PLAUSIBLE, "%s meets a bug", action);
                    answer.accept(result);
                })));
    }

    Machine anyNode(Prng prng) {
        return nodes.get(prng.nextInt(nodes.size()));
    }

    long nowMillis() {
        return time.nowMillis();
    }

    VirtualTime.Event after(int millis, Runnable step) {
        return time.schedule(1_000_000L * millis, "queue-client", step);
    }

    void metIf(boolean isMet, RareState state) {
        if (isMet) {
            sightings.met(state);
        }
    }

    void note(Supplier<String> text) {
        if (timeline.isKept()) {
            timeline.note(time.nowNanos(), 0, text.get());
        }
    }
}
