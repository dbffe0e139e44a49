/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.Result;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;

/**
 * Looks up offsets by the true time on random nodes, like a user who asks for the last quarter of an hour. No record of
 * that period may be missing, even if a leader's clock was wrong.
 */
final class TrueTimeLookupClient {
    private static final int PAUSE_MILLIS_MAX = 300;
    private static final int EARLIER_MILLIS_MAX = 60_000;

    private final SimulatedPartition partition;
    private final GroupOracle oracle;
    private final TrueTime trueTime;
    private final Clients clients;
    private final Prng prng;
    private boolean finished;

    TrueTimeLookupClient(SimulatedPartition partition, TrueTime trueTime, Clients clients, Prng prng) {
        this.partition = partition;
        this.oracle = clients.checker().oracle(partition.groupId());
        this.trueTime = trueTime;
        this.clients = clients;
        this.prng = prng;
    }

    void start() {
        if (finished || !trueTime.areMostClocksRight()) {
            return;
        }
        if (!oracle.records().isEmpty()) {
            LogEntry some = oracle.records().get(prng.nextInt(oracle.records().size()));
            long since = TrueTime.surelyBefore(some, prng.nextInt(EARLIER_MILLIS_MAX));
            clients.connect(0, prng)
                    .open(Actions.findOffset(partition.name().topic()), api -> ask(api, some, since), refusal -> {});
        }
        clients.time().schedule(1_000_000L * (1 + prng.nextInt(PAUSE_MILLIS_MAX)), "time-pause", this::start);
    }

    void finish() {
        finished = true;
    }

    /** On the node's loop. */
    private void ask(NodeApi api, LogEntry some, long since) {
        api.findOffset(partition.name(), since, ReadConsistency.LOCAL, answer -> {
            if (answer instanceof Result.Ok<FoundOffset> ok && trueTime.areMostClocksRight()) {
                clients.sightings().met(RareState.FOUND_BY_TRUE_TIME);
                FoundOffset found = ok.value();
                // A replica that has not applied the record yet cannot find it.
                boolean knowsIt = found.marks().highWatermark() > some.baseOffset();
                clients.verdict()
                        .require(
                                !knowsIt
                                        || !oracle.keepsAny(
                                                some.baseOffset(),
                                                Math.min(some.nextOffset(), found.offset()),
                                                found.marks())
                                        || found.marks().lowWatermark() > some.baseOffset(),
                                Invariant.FOUND_TIME_MISSES_NOTHING,
                                () -> "the records of " + partition.name() + " since " + since + " ms begin at " + found
                                        + ", but " + some + " was made at " + TrueTime.madeMillis(some));
            }
        });
    }
}
