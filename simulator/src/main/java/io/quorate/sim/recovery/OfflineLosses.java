/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.logstore.Journal;
import io.quorate.logstore.JournalSalvage;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.LostRecords;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.machine.MachineDisk;
import io.quorate.sim.machine.SimulatedNode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Finds the offsets that a command on a stopped node gives up, since no observer hears of them. It changes no disk. */
final class OfflineLosses {
    private OfflineLosses() {}

    /** Call it before the loss of the journal is accepted. */
    static void noteSalvage(SimulatedDisk disk, GivenUp givenUp) {
        JournalSalvage salvage =
                JournalSalvage.find(disk, MachineDisk.DATA_DIRECTORY).orElseThrow();
        for (long groupId : salvage.groups()) {
            try {
                salvage.restore(groupId, true, lost -> Optional.of(LossMarker.inPlaceOf(lost)), log -> {})
                        .replaced()
                        .forEach(lost -> givenUp.onSalvaged(
                                groupId, new LostRecords(lost.baseOffset(), lost.baseOffset() + lost.recordCount())));
            } catch (StorageException unusable) {
                // Such a log gets no substitutes.
            }
        }
    }

    /**
     * By group id: the offsets from the damage that the plan announces to the end of the recovered log.
     *
     * @param survivors by node id, with the plan applied
     */
    static Map<Long, LostRecords> announcedBy(Plan plan, Map<Integer, SimulatedDisk> survivors) {
        Map<Long, LostRecords> losses = new TreeMap<>();
        for (Plan.Group group : plan.damagedGroups()) {
            long groupId = group.name().groupId();
            long end = survivors.entrySet().stream()
                    .mapToLong(survivor -> endOf(
                            groupId, survivor.getKey(), survivor.getValue().snapshot(0)))
                    .reduce(group.nextOffset(), Math::max);
            losses.put(groupId, new LostRecords(group.nextOffset(), end));
        }
        return losses;
    }

    private static long endOf(long groupId, int node, SimulatedDisk copy) {
        StoreIdentity identity = new StoreIdentity(SimulatedNode.CLUSTER_ID, node, groupId);
        try (LogStore log = Journal.read(copy, MachineDisk.DATA_DIRECTORY, new WriteBuffer(4096))
                .copyFor(groupId)
                .openLog(copy, identity, LogStoreConfig.DEFAULT.asOneOf(1), Runnable::run)) {
            return log.recovered().nextOffset();
        }
    }
}
