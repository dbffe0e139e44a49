/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.Damage;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.SegmentInfo;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.util.List;

/**
 * Answers a peer's repair requests while this replica is in quarantine itself. The peer may lack different entries, so
 * it gets the intact ones for a comparison. After a power failure on all nodes, there may be no replica that has all
 * entries. Event loop only.
 */
final class DamagedSource {
    private final Transport transport;
    private final StoreTasks tasks;
    private final LogStore store;
    private boolean answering;

    DamagedSource(Transport transport, StoreTasks tasks, LogStore store) {
        this.transport = transport;
        this.tasks = tasks;
        this.store = store;
    }

    void onRequest(NodeId from, PeerMessage.RepairRequest request) {
        if (answering) {
            return;
        }
        if (!request.toCompare()) {
            reply(from, request, List.of()); // a damaged log does not know its commit index
            return;
        }
        answering = true;
        tasks.run(
                () -> intact(request),
                entries -> answer(from, request, entries),
                fault -> answer(from, request, List.of()));
    }

    /** Empty if the entries are damaged here too, or if the repair has replaced them with a snapshot. Blocks. */
    private List<LogEntry> intact(PeerMessage.RepairRequest request) {
        if (request.fromIndex() < store.firstIndex()) {
            return List.of();
        }
        try {
            return store.read(request.fromIndex(), request.toIndex(), RepairSource.PIECE_BYTES);
        } catch (CorruptLogException damagedHereToo) {
            return List.of();
        }
    }

    private void answer(NodeId to, PeerMessage.RepairRequest request, List<LogEntry> entries) {
        answering = false;
        reply(to, request, entries);
    }

    private void reply(NodeId to, PeerMessage.RepairRequest request, List<LogEntry> entries) {
        transport.send(
                to,
                new PeerMessage.RepairReply(
                        request.groupId(),
                        request.round(),
                        EntryId.NONE,
                        request.fromIndex(),
                        intactEnd(),
                        store.losses().youngEnd(),
                        entries));
    }

    /** The index after the last entry of this log, or else of the first one that open-ended damage has taken. */
    private long intactEnd() {
        List<SegmentInfo> segments = store.segments();
        long end = segments.get(segments.size() - 1).lastIndex() + 1;
        return store.damage()
                .filter(Damage::isOpenEnded)
                .map(damage -> Math.min(end, damage.firstIndex()))
                .orElse(end);
    }
}
