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
import java.util.List;

/**
 * Looks up offsets by time on random nodes, while clocks jump forwards and backwards. A reader that starts at the
 * returned offset must miss no record of that time or later.
 */
final class TimeLookupClient {
    private static final int PAUSE_MILLIS_MAX = 150;

    private final SimulatedPartition partition;
    private final GroupOracle oracle;
    private final Clients clients;
    private final Prng prng;
    private boolean finished;

    TimeLookupClient(SimulatedPartition partition, Clients clients, Prng prng) {
        this.partition = partition;
        this.oracle = clients.checker().oracle(partition.groupId());
        this.clients = clients;
        this.prng = prng;
    }

    void start() {
        if (finished) {
            return;
        }
        List<LogEntry> records = oracle.records();
        if (!records.isEmpty()) {
            long some = records.get(prng.nextInt(records.size())).timestampMillis();
            long millis = some + prng.nextInt(3) - 1;
            clients.connect(0, prng)
                    .open(Actions.findOffset(partition.name().topic()), api -> ask(api, millis), refusal -> {});
        }
        clients.time().schedule(1_000_000L * (1 + prng.nextInt(PAUSE_MILLIS_MAX)), "time-pause", this::start);
    }

    void finish() {
        finished = true;
    }

    /** On the node's loop. */
    private void ask(NodeApi api, long millis) {
        api.findOffset(partition.name(), millis, ReadConsistency.LOCAL, answer -> {
            if (answer instanceof Result.Ok<FoundOffset> ok) {
                judge(millis, ok.value());
            }
        });
    }

    /** A record may be skipped only if a later entry is older. Its timestamp then came from a clock that was ahead. */
    private void judge(long millis, FoundOffset found) {
        clients.sightings().met(RareState.FOUND_BY_TIME);
        List<LogEntry> log = oracle.committed();
        for (int at = log.size() - 1; at >= 0; at--) {
            LogEntry entry = log.get(at);
            boolean isOlder = entry.timestampMillis() > 0 && entry.timestampMillis() < millis;
            if (isOlder || entry.baseOffset() < found.marks().lowWatermark()) {
                return;
            }
            if (oracle.keepsAny(entry.baseOffset(), Math.min(entry.nextOffset(), found.offset()), found.marks())) {
                clients.verdict()
                        .require(
                                false,
                                Invariant.FOUND_TIME_MISSES_NOTHING,
                                () -> "the records of " + partition.name() + " since " + millis + " ms begin at "
                                        + found
                                        + ", but " + entry + " has timestamp " + entry.timestampMillis()
                                        + ", and no later entry is older");
            }
        }
    }
}
