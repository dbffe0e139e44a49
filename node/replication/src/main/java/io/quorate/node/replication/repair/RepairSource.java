/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.Snapshot;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends entries and snapshots to a peer whose log is damaged, in pieces of limited size. The peer gets only committed
 * entries, unless it asks for a comparison.
 *
 * <p>One piece is read at a time. A request that arrives meanwhile is dropped, and the peer asks again. Event loop
 * only.
 */
final class RepairSource {
    private static final Logger LOG = LoggerFactory.getLogger(RepairSource.class);

    /** Size limit of a reply, in {@code LogEntry.sizeBytes()}. A larger entry is sent alone. */
    static final int PIECE_BYTES = 1 << 20;

    private final NodeId self;
    private final Transport transport;
    private final Executor readExecutor;
    private final Replica replica;
    private boolean reading;

    RepairSource(NodeId self, Transport transport, Executor readExecutor, Replica replica) {
        this.self = self;
        this.transport = transport;
        this.readExecutor = readExecutor;
        this.replica = replica;
    }

    /** Call only while the replica runs and its log can be read. */
    void answer(NodeId from, PeerMessage.Repair message) {
        if (message instanceof PeerMessage.RepairRequest request) {
            answer(from, request);
        } else if (message instanceof PeerMessage.RepairSnapshotRequest request) {
            answer(from, request);
        }
    }

    private void answer(NodeId from, PeerMessage.RepairSnapshotRequest request) {
        if (reading) {
            return;
        }
        reading = true;
        long keepFromOffset = replica.keepFromOffset();
        long dispensableIndex = replica.upkeep().lastDispensableIndex();
        replica.access()
                .offload(
                        readExecutor,
                        log -> log.snapshotUpTo(keepFromOffset, dispensableIndex),
                        found -> {
                            reading = false;
                            found.filter(snapshot -> replica.isRunning())
                                    .ifPresent(snapshot -> transport.send(from, piece(request, snapshot)));
                        },
                        fault -> {
                            reading = false;
                            replica.health().onReadFailed(fault);
                        });
    }

    private PeerMessage piece(PeerMessage.RepairSnapshotRequest request, Snapshot snapshot) {
        Payload state = snapshot.state();
        boolean continues = request.snapshot().equals(snapshot.last()) && request.position() <= state.size();
        int position = continues ? (int) request.position() : 0;
        int bytes = Math.min(PIECE_BYTES, state.size() - position);
        return new PeerMessage.RepairSnapshotPiece(
                request.groupId(),
                request.round(),
                snapshot.last(),
                snapshot.nextOffset(),
                snapshot.membership(),
                state.size(),
                position,
                Payload.wrap(state.array(), state.arrayOffset() + position, bytes),
                Math.min(replica.base().floor(), snapshot.nextOffset()));
    }

    private void answer(NodeId from, PeerMessage.RepairRequest request) {
        if (request.newTerm()) {
            startNewTerm(from, request.term());
        }
        EntryId committed = replica.appliedId();
        long last =
                Math.min(request.toIndex(), request.toCompare() ? replica.core().lastIndex() : committed.index());
        if (request.fromIndex() > last || request.fromIndex() < replica.upkeep().firstReadableIndex()) {
            reply(from, request, committed, List.of());
            return;
        }
        if (reading) {
            return;
        }
        reading = true;
        replica.access()
                .offload(
                        readExecutor,
                        log -> log.read(request.fromIndex(), last, PIECE_BYTES),
                        entries -> {
                            reading = false;
                            reply(from, request, committed, entries);
                        },
                        fault -> {
                            reading = false;
                            replica.health().onReadFailed(fault);
                        });
    }

    private void reply(NodeId to, PeerMessage.RepairRequest request, EntryId committed, List<LogEntry> entries) {
        if (replica.isRunning()) {
            transport.send(
                    to,
                    new PeerMessage.RepairReply(
                            request.groupId(),
                            request.round(),
                            committed,
                            replica.upkeep().firstReadableIndex(),
                            0,
                            replica.core().lastIndex() + 1,
                            entries));
        }
    }

    /**
     * Starts a new term, if this replica leads a term that the peer may have been in. The peer does not know where its log
     * ended. It only knows that its acknowledged entries come before the first entry of a newer term.
     */
    private void startNewTerm(NodeId from, long term) {
        RaftCore core = replica.core();
        if (core.role() != RaftCore.Role.LEADER
                || core.term() > term
                || core.transferTarget().isPresent()) {
            return;
        }
        if (term > core.term()) {
            // An adoption raises the peer's term by more than elections can make up.
            core.membership().others(core.self()).stream()
                    .filter(member -> MemberId.node(member).equals(from))
                    .forEach(member -> replica.learnTerm(member, term));
            return;
        }
        String reason = "node " + from.value() + " needs a new generation to repair its log";
        if (core.membership().isOnlyVoter(core.self())) {
            replica.renewTerm(reason);
            return;
        }
        replica.peers()
                .bestFollower(follower -> !MemberId.node(follower).equals(from))
                .ifPresent(best -> {
                    LOG.info("{}: {} hands over to {}: {}", replica.name(), self, MemberId.readable(best), reason);
                    replica.peers().handOver(best);
                });
    }
}
