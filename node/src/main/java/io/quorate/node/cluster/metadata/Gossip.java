/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.feature.Feature;
import io.quorate.node.feature.Features;
import io.quorate.node.seam.ClockReading;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tells the peers which groups this node leads. It sends new leaderships at once, at most once per turn. It sends the
 * complete list on connection, and repeats it because a status may be lost. A long list that has not changed is
 * repeated less often, since each receiver compares it with all its groups. Event loop only.
 */
public final class Gossip {
    public static final long STATUS_EVERY_MILLIS = 1_000;

    /** A list up to this length is part of every regular status. */
    private static final int SHORT_LIST = 100;
    /** How many regular statuses in a row carry a long list after a change. */
    private static final int REPEATS_AFTER_CHANGE = 3;
    /** Afterwards one of this many regular statuses carries it. */
    private static final int UNCHANGED_EVERY = 10;

    /**
     * The facts about this node that every status carries.
     *
     * @param clientAddress where clients reach the node, host:port
     * @param peerAddress where peers reach the node, host:port
     * @param kafkaAddress where Kafka's clients reach the node, host:port; empty if it has no such port
     * @param zone empty if the node has none
     * @param incarnation the node's disk id
     * @param admission the node's admission number; empty if it is not admitted
     * @param lineage the stamps and origin of its data directory
     */
    public record Self(
            String clientAddress,
            String peerAddress,
            String kafkaAddress,
            String zone,
            long incarnation,
            OptionalInt admission,
            PeerMessage.Lineage lineage) {

        /** Returns the status of a node that runs no replicas. */
        public PeerMessage.Status status() {
            return new PeerMessage.Status(
                    clientAddress,
                    incarnation,
                    List.of(),
                    true,
                    false,
                    false,
                    admission,
                    peerAddress,
                    Feature.HIGHEST_LEVEL,
                    Optional.empty(),
                    lineage,
                    kafkaAddress,
                    zone);
        }
    }

    private final EventLoop loop;
    private final Transport transport;
    private final Supplier<? extends Collection<NodeId>> peers;
    private final Supplier<Self> self;
    private final BooleanSupplier diskFull;
    private final BooleanSupplier diskStalled;
    private final Supplier<ClockReading> clock;
    /** The generation of each group that this node leads, by group id. */
    private final SortedMap<Long, Long> leads = new TreeMap<>();

    private final SortedMap<Long, Long> news = new TreeMap<>();
    /** The completed placement version of each group that this node leads, by group id. */
    private final SortedMap<Long, Integer> settled = new TreeMap<>();

    private long changes;
    /** The regular statuses since the list changed or a peer connected. */
    private long repeats;

    /**
     * @param peers supplies the current list of other nodes
     * @param self supplies the current facts about this node
     * @param diskFull whether this node's disk is too full for records
     * @param diskStalled whether this node's disk has not answered for too long
     * @param clock reads this node's clock
     */
    public Gossip(
            EventLoop loop,
            Transport transport,
            Supplier<? extends Collection<NodeId>> peers,
            Supplier<Self> self,
            BooleanSupplier diskFull,
            BooleanSupplier diskStalled,
            Supplier<ClockReading> clock) {
        this.loop = loop;
        this.transport = transport;
        this.peers = peers;
        this.self = self;
        this.diskFull = diskFull;
        this.diskStalled = diskStalled;
        this.clock = clock;
    }

    /** Announces that this node leads the group. */
    public void leads(long groupId, long generation) {
        Long before = leads.put(groupId, generation);
        if (before == null || before != generation) {
            noteChange();
            if (news.isEmpty()) {
                loop.execute(this::tellNews);
            }
            news.put(groupId, generation);
        }
    }

    /** Stops announcing the group. Peers notice with the next complete status, or when the next leader announces it. */
    public void leadsNoMore(long groupId) {
        if (leads.remove(groupId) != null) {
            noteChange();
        }
        news.remove(groupId);
        settled.remove(groupId);
    }

    /** Announces that a group led by this node has committed the membership of this placement. */
    public void settled(long groupId, int placement) {
        Integer before = settled.put(groupId, placement);
        Long generation = leads.get(groupId);
        if (generation != null && (before == null || before != placement)) {
            noteChange();
            if (news.isEmpty()) {
                loop.execute(this::tellNews);
            }
            news.put(groupId, generation);
        }
    }

    private void noteChange() {
        changes++;
        repeats = 0;
    }

    /** A counter that rises whenever this node gains or loses a leadership. */
    public long changes() {
        return changes;
    }

    /** Sends the regular status. Call it every {@link #STATUS_EVERY_MILLIS} ms. */
    public void repeat() {
        repeats++;
        if (leads.size() <= SHORT_LIST || repeats <= REPEATS_AFTER_CHANGE || repeats % UNCHANGED_EVERY == 0) {
            tellAll();
        } else {
            tellNothingNew();
        }
    }

    /** Sends all peers a keep-alive. Only a cluster that may have older releases needs a whole status for that. */
    public void tellAlive(Features features) {
        if (features.isOn(Feature.SIGNS_OF_LIFE)) {
            tellPeers(new PeerMessage.SignOfLife());
        } else {
            tellNothingNew();
        }
    }

    private void tellNothingNew() {
        tellPeers(status(new TreeMap<>(), false));
    }

    private void tellPeers(PeerMessage message) {
        for (NodeId peer : peers.get()) {
            transport.send(peer, message);
        }
    }

    public void tellAll(NodeId peer) {
        repeats = 0;
        transport.send(peer, status(leads, true));
    }

    public void tellAll() {
        tellPeers(status(leads, true));
    }

    private void tellNews() {
        if (news.isEmpty()) {
            return;
        }
        PeerMessage.Status partial = status(news, false);
        news.clear();
        tellPeers(partial);
    }

    private PeerMessage.Status status(SortedMap<Long, Long> generationsByGroup, boolean complete) {
        List<PeerMessage.Leadership> list = new ArrayList<>(generationsByGroup.size());
        generationsByGroup.forEach((group, generation) ->
                list.add(new PeerMessage.Leadership(group, generation, settled.getOrDefault(group, 0))));
        Self myself = self.get();
        return new PeerMessage.Status(
                myself.clientAddress(),
                myself.incarnation(),
                list,
                complete,
                diskFull.getAsBoolean(),
                diskStalled.getAsBoolean(),
                myself.admission(),
                myself.peerAddress(),
                Feature.HIGHEST_LEVEL,
                Optional.of(clock.get()),
                myself.lineage(),
                myself.kafkaAddress(),
                myself.zone());
    }
}
