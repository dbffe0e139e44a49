/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Verdict;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.model.DurableImages;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.Flood;
import io.quorate.sim.workload.SimulatedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Checks that partitions commit writes during a fault, after a grace period. This applies only to faults that leave a
 * working majority in each group, and only in runs without other faults.
 */
public final class ProgressCheck {
    /** Each partition must commit an entry within this time after the grace period. */
    static final int COMMITS_WITHIN_MILLIS = 1_000;

    private static final int WRITE_EVERY_MILLIS = 100;
    /** The largest lag between replicas, in entries. With the smallest windows, each entry takes a round trip. */
    private static final int LAG_ENTRIES_MAX = 5;

    private final VirtualTime time;
    private final List<SimulatedNode> nodes;
    private final List<SimulatedPartition> partitions;
    private final ClusterChecker checker;
    private final Verdict verdict;
    private final Flood flood;

    public ProgressCheck(
            VirtualTime time,
            List<SimulatedNode> nodes,
            List<SimulatedPartition> partitions,
            ClusterChecker checker,
            Verdict verdict,
            Flood flood) {
        this.time = time;
        this.nodes = nodes;
        this.partitions = partitions;
        this.checker = checker;
        this.verdict = verdict;
        this.flood = flood;
    }

    /**
     * @param millis       the grace period for electing a working leader; 0: check nothing
     * @param faultsActive whether the phase with faults is still running
     */
    void requireWithin(int millis, BooleanSupplier faultsActive) {
        if (millis > 0) {
            // Write during the grace period too, so that the leader has entries that fail to commit.
            write(time.nowMillis() + millis + COMMITS_WITHIN_MILLIS, faultsActive);
            List<SimulatedPartition> judged =
                    partitions.stream().filter(this::isInSync).toList();
            after(millis, () -> {
                Map<Long, Long> before = new HashMap<>();
                judged.forEach(partition -> before.put(partition.groupId(), committed(partition)));
                after(COMMITS_WITHIN_MILLIS, () -> {
                    if (faultsActive.getAsBoolean()) {
                        judge(before, millis);
                    }
                });
            });
        }
    }

    /**
     * Whether all replicas have logs of about the same length. Otherwise commits may have to wait until a replica has
     * caught up, under any leader.
     */
    private boolean isInSync(SimulatedPartition partition) {
        LongSummaryStatistics ends = checker.replicas(partition.groupId()).stream()
                .mapToLong(replica -> checker.disks()
                        .of(replica, partition.groupId())
                        .map(DurableImages.Image::lastIndex)
                        .orElse(0L))
                .summaryStatistics();
        return ends.getMin() > 0 && ends.getMax() - ends.getMin() <= LAG_ENTRIES_MAX;
    }

    private void write(long untilMillis, BooleanSupplier faultsActive) {
        if (time.nowMillis() < untilMillis && faultsActive.getAsBoolean()) {
            nodes.forEach(node -> flood.at(node, 1));
            after(WRITE_EVERY_MILLIS, () -> write(untilMillis, faultsActive));
        }
    }

    private void judge(Map<Long, Long> before, int millis) {
        List<String> stuck = new ArrayList<>();
        for (SimulatedPartition partition : partitions) {
            long then = before.getOrDefault(partition.groupId(), Long.MAX_VALUE);
            if (then == committed(partition)) {
                stuck.add(partition.name() + " is at index " + then);
            }
        }
        if (!stuck.isEmpty()) {
            verdict.found(new Violation(
                    Invariant.MAJORITY_GOES_ON,
                    "a majority of each group could work, but " + (millis + COMMITS_WITHIN_MILLIS)
                            + " ms after the fault nothing had been committed for " + COMMITS_WITHIN_MILLIS + " ms: "
                            + String.join(", ", stuck)));
        }
    }

    private long committed(SimulatedPartition partition) {
        return checker.oracle(partition.groupId()).lastIndex();
    }

    private void after(int millis, Runnable next) {
        time.schedule(1_000_000L * millis, "service", next);
    }
}
