/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.raft.Prng;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.SimulatedReader;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads some records as a member of a group, writes an output for them, and commits that with its offset in one
 * transaction. Now and then it loses its membership within a transaction, and goes on with it after a pause.
 */
final class Copier {
    private static final int REST_MILLIS_MAX = 100;
    private static final int ABORTS_ONE_IN = 6;
    private static final int SLEEPS_ONE_IN = 8;
    private static final int SLEEP_MILLIS_MAX = 1_000;

    private final TransactionalProducer producer;
    private final Copiers group;
    private final Shared shared;
    private final Clients clients;
    private final Prng prng;
    private Member member;
    private boolean isDone;

    Copier(TransactionalProducer producer, Copiers group, Shared shared, Prng prng) {
        this.producer = producer;
        this.group = group;
        this.shared = shared;
        this.clients = shared.clients();
        this.prng = prng;
        this.member = group.join();
    }

    boolean isDone() {
        return isDone;
    }

    void start() {
        if (group.isFinished()) {
            member.end(true);
            isDone = true;
            return;
        }
        if (member.hasEnded()) {
            member = group.join();
        }
        member.take(input -> input.ifPresentOrElse(this::read, this::rest));
    }

    private void rest() {
        clients.after(1 + prng.nextInt(REST_MILLIS_MAX), "copier-rest", this::start);
    }

    private void read(Member.Input input) {
        long from = input.offset();
        new CommittedRead(input.partition(), from, shared, prng)
                .start(
                        SimulatedReader.drawConsistency(prng),
                        false,
                        next -> clients.after(1, "copier-has-read", () -> {
                            if (next > from) {
                                producer.begin(() -> copy(input, from, next));
                            } else {
                                rest();
                            }
                        }));
    }

    private void copy(Member.Input input, long from, long next) {
        group.onCopying(producer.transaction(), input.partition(), from, next);
        Consumer<Boolean> end = isStaged -> end(isStaged && prng.nextInt(ABORTS_ONE_IN) > 0, input, next);
        producer.write(List.of(group.drawOutput()), isWritten -> {
            if (isWritten) {
                int sleepsOneIn = clients.sightings().has(Trait.SLEEPY_COPIERS) ? 2 : SLEEPS_ONE_IN;
                pause(
                        SLEEPS_ONE_IN,
                        () -> input.stage(next, producer, isStaged -> pause(sleepsOneIn, () -> end.accept(isStaged))));
            } else {
                end.accept(false);
            }
        });
    }

    private void pause(int sleepsOneIn, Runnable then) {
        if (prng.nextInt(sleepsOneIn) == 0) {
            member.end(prng.nextInt(4) > 0);
            clients.after(prng.nextInt(SLEEP_MILLIS_MAX), "copier-sleep", then);
        } else {
            clients.after(prng.nextInt(REST_MILLIS_MAX / 2), "copier-pause", then);
        }
    }

    private void end(boolean commit, Member.Input input, long next) {
        producer.end(commit, hasCommitted -> {
            if (hasCommitted) {
                input.onCommitted(next);
            } else if (commit) {
                // The outcome may be unknown, so only the group can tell the offset.
                member.end(true);
            }
            start();
        });
    }

    @Override
    public String toString() {
        return producer.toString();
    }
}
