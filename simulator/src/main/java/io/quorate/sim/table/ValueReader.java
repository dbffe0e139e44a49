/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.table;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.LatestValue;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.Refusal;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.SimulatedPartition;
import io.quorate.sim.workload.SimulatedReader;
import java.util.function.BooleanSupplier;

/** Looks up the latest values of random keys, on random nodes and with any consistency. */
final class ValueReader {
    private static final int PAUSE_MILLIS_MAX = 120;

    private final SimulatedPartition partition;
    private final GroupOracle oracle;
    private final TableOracle table;
    private final Clients clients;
    private final Prng prng;
    private final BooleanSupplier finished;

    ValueReader(SimulatedPartition partition, Clients clients, Prng prng, BooleanSupplier finished) {
        this.partition = partition;
        this.oracle = clients.checker().oracle(partition.groupId());
        this.table = oracle.table().orElseThrow();
        this.clients = clients;
        this.prng = prng;
        this.finished = finished;
    }

    void start() {
        if (finished.getAsBoolean()) {
            return;
        }
        byte[] key = TableOracle.key(prng.nextInt(table.keys()));
        ReadConsistency consistency = SimulatedReader.drawConsistency(prng);
        long acknowledged = clients.checker().history().acknowledgedUpTo(partition.groupId());
        long leastOffset = consistency.isLinearizable() ? Math.min(acknowledged, oracle.stableOffset()) : 0;
        clients.connect(0, prng)
                .<LatestValue>ask(
                        Actions.read(partition.name().topic()),
                        (grant, done) -> grant.node().getValue(partition.name(), key, Freshness.of(consistency), done),
                        answer -> answer.ifOkOrElse(value -> judge(key, leastOffset, value), this::judge));
        clients.after(1 + prng.nextInt(PAUSE_MILLIS_MAX), "value-pause", this::start);
    }

    private void judge(byte[] key, long leastOffset, LatestValue value) {
        if (value.found()
                .filter(found -> found.offset() < value.marks().floor())
                .isPresent()) {
            clients.sightings().met(RareState.VALUE_FOUND_IN_BASE);
        }
        clients.verdict()
                .require(
                        value.nextOffset() <= Math.max(oracle.stableOffset(), oracle.lowWatermark()),
                        Invariant.ONLY_COMMITTED_IS_READ,
                        () -> "only the offsets below " + oracle.stableOffset() + " are stable, not those of " + value);
        clients.verdict().judge(() -> table.checkValue(key, leastOffset, value));
    }

    private void judge(Refusal refusal) {
        clients.verdict()
                .require(
                        refusal.reason() != Refusal.Reason.INTERNAL,
                        Invariant.ANSWER_PLAUSIBLE,
                        () -> "a look-up in " + partition.name() + " was refused: " + refusal);
    }
}
