/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.VirtualTime;
import io.quorate.wire.BatchHeader;
import java.util.List;

/**
 * Knows the true time, and when each record was made. Retention by age and lookups by time are checked against it, as
 * long as a majority of the clocks has always been right. The other clocks must have no effect.
 */
public final class TrueTime {
    /** The allowance for small clock errors and late messages about clocks. */
    private static final int TOLERANCE_MILLIS = 10_000;

    private final VirtualTime time;
    private final List<SimulatedNode> nodes;
    private final SimulationOptions options;
    private boolean wereMostWrong;

    public TrueTime(VirtualTime time, List<SimulatedNode> nodes, SimulationOptions options) {
        this.time = time;
        this.nodes = nodes;
        this.options = options;
    }

    /** Whether a majority of the clocks has always been right, also before spare machines joined. */
    public boolean areMostClocksRight() {
        wereMostWrong |= !areMostRight(nodes)
                || !areMostRight(
                        nodes.stream().filter(SimulatedNode::isInService).toList());
        return !wereMostWrong;
    }

    private static boolean areMostRight(List<SimulatedNode> some) {
        return some.stream().filter(node -> node.clock().isRight()).count() > some.size() / 2;
    }

    /** When a record was made, in ms since 1970. Writers give it the virtual time as its timestamp. */
    static long madeMillis(LogEntry records) {
        return NodeClock.START_MILLIS
                + BatchHeader.read(records.payload().array(), records.payload().arrayOffset())
                        .baseTimestamp();
    }

    /** Checks that retention by age deleted only records that were old enough. */
    public void onTrimmed(GroupOracle oracle, long from, long to) {
        boolean byAgeOnly = options.retentionMillis() > 0
                && options.workload().retentionBytes() == 0
                && options.workload().trimMillis() == 0;
        if (!byAgeOnly || !areMostClocksRight()) {
            return;
        }
        long oldEnough = NodeClock.START_MILLIS + time.nowMillis() - options.retentionMillis() + TOLERANCE_MILLIS;
        for (int at = Math.max(0, oracle.recordsPosition(from));
                at < oracle.records().size();
                at++) {
            LogEntry entry = oracle.records().get(at);
            if (entry.baseOffset() >= to) {
                return;
            }
            if (madeMillis(entry) > oldEnough) {
                throw new Violation(
                        Invariant.KEPT_FOR_ITS_TIME,
                        "records are kept for " + options.retentionMillis() + " ms, but group " + oracle.groupId()
                                + " was trimmed to offset " + to + ", and " + entry + " is "
                                + (NodeClock.START_MILLIS + time.nowMillis() - madeMillis(entry)) + " ms old");
            }
        }
    }

    /** Returns a time so early that a lookup for it must include this record. */
    static long surelyBefore(LogEntry records, int byMillis) {
        return madeMillis(records) - TOLERANCE_MILLIS - byMillis;
    }
}
