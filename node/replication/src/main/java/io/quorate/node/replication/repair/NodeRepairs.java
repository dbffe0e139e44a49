/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.LossRequest;
import io.quorate.node.replication.replica.RepairDesk;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Assembles the {@link RepairDesk} of each replica. All replicas of a node share one queue and one scrub rate. */
public final class NodeRepairs implements RepairDesk.Maker {
    private final RepairQueue queue = new RepairQueue();
    private final ScrubPace pace;

    /** @param pace limits the reads for comparisons; shared with the {@link Scrubber} */
    public NodeRepairs(ScrubPace pace) {
        this.pace = pace;
    }

    @Override
    public RepairDesk deskOf(ReplicaContext context, Replica replica) {
        return new Desk(
                new Quarantine(
                        context.loop(),
                        context.turns().flushes(),
                        context.readExecutor(),
                        context.backgroundExecutor(),
                        replica,
                        (knownEnd, listener) -> newRepair(context, replica, knownEnd, listener)),
                new RepairSource(context.self(), context.transport(), context.readExecutor(), replica),
                new LogComparison(
                        context.self(),
                        context.loop(),
                        context.transport(),
                        context.backgroundExecutor(),
                        replica,
                        pace));
    }

    private ReplicaRepair newRepair(
            ReplicaContext context, Replica replica, long knownEnd, ReplicaRepair.Listener listener) {
        DamagedLog log = new DamagedLog(
                replica.name(),
                replica.store(),
                replica.core().term(),
                replica.appliedIndex(),
                knownEnd,
                replica.core().membership(),
                context.locator());
        return new ReplicaRepair(
                context.self(),
                context.loop(),
                context.time(),
                context.transport(),
                context.backgroundExecutor(),
                context.observer(),
                context.givenUp(),
                queue,
                log,
                () -> sources(context.self(), context.locator(), replica),
                listener);
    }

    /**
     * The nodes to ask for entries: the holders of the other replicas, and the leader.
     *
     * <p>The registry names the holders, because the membership changes in a damaged log are not read and the group may
     * have moved. If the registry does not know them, the log's membership is used. Votes are always counted by the
     * log's membership, never by this list.
     */
    private static List<NodeId> sources(NodeId self, LeaderLocator leaders, Replica replica) {
        List<NodeId> holders =
                leaders.holdersOf(replica.name(), replica.core().membership().version());
        List<NodeId> known = holders.isEmpty() ? replica.peers().otherNodes() : holders;
        return Stream.concat(known.stream(), leaders.leaderOf(replica.name()).stream())
                .filter(node -> !node.equals(self))
                .distinct()
                .toList();
    }

    private record Desk(Quarantine quarantine, RepairSource source, LogComparison comparison) implements RepairDesk {
        @Override
        public void begin(long knownEnd) {
            quarantine.begin(knownEnd);
        }

        @Override
        public void over() {
            quarantine.over();
        }

        @Override
        public void stop(Runnable then) {
            quarantine.stop(then);
        }

        @Override
        public Optional<String> progress() {
            return quarantine.progress();
        }

        @Override
        public void acceptLoss(LossRequest request) {
            quarantine.acceptLoss(request);
        }

        @Override
        public boolean takes(NodeId from, PeerMessage.Repair message) {
            return quarantine.takes(from, message);
        }

        @Override
        public void help(NodeId from, PeerMessage.Repair message) {
            source.answer(from, message);
            comparison.onMessage(from, message);
        }

        @Override
        public void onVerified(SegmentInfo segment) {
            comparison.onVerified(segment);
        }
    }
}
