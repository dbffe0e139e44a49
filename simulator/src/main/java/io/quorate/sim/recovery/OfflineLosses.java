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
import io.quorate.node.api.StoredBatch;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.machine.MachineDisk;
import io.quorate.sim.machine.SimulatedNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads the logs of stopped nodes, to find what a command gives up there: no observer hears of it. It changes no disk. */
final class OfflineLosses {
    record Log(int node, EntryId last, List<StoredBatch> records) {}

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

    /** Reads a log that has no damage. It is empty if the node has none. */
    static Log read(long groupId, int node, SimulatedDisk disk) {
        try (LogStore log = open(groupId, node, disk.snapshot(0))) {
            EntryId last = log.recovered().terms().last();
            List<StoredBatch> records = new ArrayList<>();
            for (long index = log.firstIndex(); index <= last.index(); index++) {
                LogEntry entry = log.read(index, index, 0).get(0);
                if (PartitionLog.recordsIn(entry) > 0) {
                    records.add(PartitionLog.batchOf(entry));
                }
            }
            return new Log(node, last, records);
        }
    }

    private static LogStore open(long groupId, int node, SimulatedDisk copy) {
        StoreIdentity identity = new StoreIdentity(SimulatedNode.CLUSTER_ID, node, groupId);
        return Journal.read(copy, MachineDisk.DATA_DIRECTORY, new WriteBuffer(4096))
                .copyFor(groupId)
                .openLog(copy, identity, LogStoreConfig.DEFAULT.asOneOf(1), Runnable::run);
    }

    private static long endOf(long groupId, int node, SimulatedDisk copy) {
        try (LogStore log = open(groupId, node, copy)) {
            return log.recovered().nextOffset();
        }
    }
}
