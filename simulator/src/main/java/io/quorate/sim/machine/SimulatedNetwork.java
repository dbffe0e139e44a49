/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import static java.util.Objects.requireNonNull;

import io.quorate.node.protocol.peer.FrameHeader;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.scenario.SimulationOptions.NetworkOptions;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualLoop;
import io.quorate.sim.time.VirtualTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network between the nodes. Its only guarantee is that it invents no messages. Every message goes through the real
 * codec. It may be lost, duplicated, reordered, or delayed until after both ends have restarted. A flipped bit breaks
 * the connection.
 *
 * <p>Connections are simulated separately, for {@link Transport.Receiver#onConnected} and its opposite. Peers usually
 * notice a crash at once, and sometimes late.
 */
public final class SimulatedNetwork {
    /** Observes messages. It sees each one when it is sent, before any fault can affect it. */
    public interface Tap {
        void onSend(NodeId from, NodeId to, PeerMessage message);

        /** The message has arrived and waits for the receiver's loop. */
        void onArrival(NodeId from, NodeId to, PeerMessage message);
    }

    /** @param repeated the peers of which a message is being repeated */
    private record Echo(int node, long groupId, long untilMillis, Set<Integer> repeated) {}

    private static final int ECHO_EVERY_MILLIS = 15;
    private static final int RECONNECT_MILLIS_MAX = 150;
    private static final int SILENCE_NOTICED_MILLIS_MAX = 3_000;
    private static final int LATE_EXCHANGE_MILLIS_MAX = 400;

    private final VirtualTime time;
    private final Prng prng;
    private final TraceHash trace;
    private final Tap tap;
    private final Sightings sightings;
    private final NetworkOptions options;
    private final @Nullable Endpoint[] endpoints;
    private final boolean[][] cut;
    private final long[][] slowedNanos;
    /** By sender and receiver: larger messages are lost. */
    private final int[][] largestBytes;

    /** By sender and receiver: picks the bit that flips in the next frame that arrives; 0 if none does. */
    private final long[][] nextFlip;

    private final long[][] lastArrivalNanos;
    /** By lower and higher node id: the number of connects and disconnects. An odd number means connected. */
    private final int[][] connection;

    private final Traffic[] sentBy;
    private final List<Echo> echoes = new ArrayList<>();
    private final Map<Integer, PeerMessage.Status> lastStatus = new TreeMap<>();
    private final long calmNanos;

    private int lateExchangePermille;
    private int lateExchangeMillisMax;
    private boolean faulty = true;
    private long sent;
    private int processesStarted;

    /** @param calmNanos the longest latency after faults have ended, so that elections can finish */
    public SimulatedNetwork(
            VirtualTime time,
            Prng prng,
            TraceHash trace,
            Tap tap,
            Sightings sightings,
            NetworkOptions options,
            int nodes,
            long calmNanos) {
        this.time = time;
        this.prng = prng;
        this.trace = trace;
        this.tap = tap;
        this.sightings = sightings;
        this.options = options;
        this.calmNanos = calmNanos;
        this.endpoints = new Endpoint[nodes + 1];
        this.cut = new boolean[nodes + 1][nodes + 1];
        this.slowedNanos = new long[nodes + 1][nodes + 1];
        this.largestBytes = new int[nodes + 1][nodes + 1];
        widenAll();
        this.nextFlip = new long[nodes + 1][nodes + 1];
        this.lastArrivalNanos = new long[nodes + 1][nodes + 1];
        this.connection = new int[nodes + 1][nodes + 1];
        this.sentBy = new Traffic[nodes + 1];
        Arrays.fill(sentBy, Traffic.NONE);
    }

    /** Creates the transport for one process of a node. */
    Transport transport(NodeId self, VirtualLoop loop) {
        return new Endpoint(self, loop);
    }

    /** Cuts one direction of a link. Messages in flight are lost. The nodes notice the cut after a while. */
    public void cut(int from, int to) {
        cut[from][to] = true;
        long noticed = millis(1 + prng.nextInt(SILENCE_NOTICED_MILLIS_MAX));
        int seen = connectionOf(from, to);
        time.schedule(noticed, "net-silence", () -> {
            if ((cut[from][to] || cut[to][from]) && connectionOf(from, to) == seen) {
                disconnect(from, to);
            }
        });
    }

    /** Whether neither direction between the two is cut. */
    public boolean isOpen(int a, int b) {
        return !cut[a][b] && !cut[b][a];
    }

    public void heal(int from, int to) {
        cut[from][to] = false;
    }

    /** Adds a delay to one direction of a link; 0 removes it. */
    public void slow(int from, int to, long nanos) {
        slowedNanos[from][to] = nanos;
    }

    /** Drops messages larger than {@code bytes} in one direction, like a path that loses large packets. */
    public void narrow(int from, int to, int bytes) {
        largestBytes[from][to] = bytes;
    }

    /** Flips a bit in the next frame that arrives in one direction. The positive {@code where} picks the bit. */
    public void flip(int from, int to, long where) {
        nextFlip[from][to] = where;
    }

    /** See {@code Fault.Kind.ECHO}. */
    public void echo(int node, long groupId, int forMillis) {
        Echo echo = new Echo(node, groupId, time.nowMillis() + forMillis, new TreeSet<>());
        echoes.add(echo);
        // A node that is stopping may have left the network already.
        PeerMessage.Status last = endpoints[node] == null ? null : lastStatus.get(node);
        for (int peer = 1; last != null && peer < endpoints.length; peer++) {
            if (peer != node && isConnected(node, peer)) {
                transmit(node, peer, PeerWire.encode(resigning(last, groupId)), false, 0);
            }
        }
        time.schedule(millis(forMillis), "net-echo-ends", () -> echoes.remove(echo));
    }

    /** Without this status the followers would trust their leader's node, and wait. */
    private static PeerMessage.Status resigning(PeerMessage.Status last, long groupId) {
        return new PeerMessage.Status(
                last.clientAddress(),
                last.incarnation(),
                List.of(),
                false,
                last.diskFull(),
                last.diskStalled(),
                last.admission(),
                last.peerAddress(),
                last.featureLevel(),
                last.clock(),
                last.lineage(),
                last.kafka(),
                last.zone(),
                new PeerMessage.ListSync(List.of(groupId), OptionalLong.empty(), false));
    }

    /** Whether the message is lost. The first one of a peer is not, and gets its copies here. */
    private boolean isLostIn(Echo echo, int from, int to, PeerMessage message, byte[] bytes) {
        if (!(message instanceof PeerMessage.ForGroup raft) || raft.groupId() != echo.groupId()) {
            return to == echo.node() && message instanceof PeerMessage.Status;
        }
        if (to != echo.node()) {
            return from == echo.node() && echo.repeated().contains(to);
        }
        if (!echo.repeated().add(from)) {
            return true;
        }
        int leftMillis = (int) (echo.untilMillis() - time.nowMillis());
        for (int copies = leftMillis / ECHO_EVERY_MILLIS; copies > 0; copies--) {
            transmit(from, to, bytes, true, leftMillis);
        }
        return false;
    }

    /** Delays this share of the questions and answers between nodes, or a copy of them. Raft's messages pass as before. */
    public void delayExchanges(int permille) {
        delayExchanges(permille, LATE_EXCHANGE_MILLIS_MAX);
    }

    public void delayExchanges(int permille, int millisMax) {
        lateExchangePermille = permille;
        lateExchangeMillisMax = millisMax;
    }

    private void widenAll() {
        for (int[] row : largestBytes) {
            Arrays.fill(row, Integer.MAX_VALUE);
        }
    }

    /** Ends all network faults. The nodes reconnect by themselves. */
    public void makeReliable() {
        faulty = false;
        echoes.clear();
        for (boolean[] row : cut) {
            Arrays.fill(row, false);
        }
        for (long[] row : slowedNanos) {
            Arrays.fill(row, 0);
        }
        widenAll();
    }

    /** Whether faults are over. */
    boolean isReliable() {
        return !faulty;
    }

    /** Breaks a connection. Both nodes notice that and reconnect. */
    public void reset(int a, int b) {
        disconnect(a, b);
    }

    /** Disconnects the peers of a node whose process has ended. */
    void died(int node) {
        endpoints[node] = null;
        for (int peer = 1; peer < endpoints.length; peer++) {
            if (peer != node && isConnected(node, peer)) {
                boolean silent = faulty && prng.nextInt(4) == 0;
                int seen = connectionOf(node, peer);
                int other = peer;
                long delay = silent ? millis(prng.nextInt(SILENCE_NOTICED_MILLIS_MAX)) : latencyNanos();
                time.schedule(delay, "net-died", () -> {
                    if (connectionOf(node, other) == seen) {
                        disconnect(node, other);
                    }
                });
            }
        }
    }

    /** Whether the last status that the node's process has got from the peer says that the peer's disk is slow. */
    boolean hasHeardOfSlowDisk(int node, int peer) {
        Endpoint endpoint = endpoints[node];
        return endpoint != null && endpoint.slowDisks.getOrDefault(new NodeId(peer), false);
    }

    /**
     * Whether that holds for all peers that the process has heard from, and did before the present turn of its loop. A
     * replica reports a decision at the end of the turn, so it may have made it before such a status.
     */
    boolean hasHeardOnlyOfSlowDisks(int node) {
        Endpoint endpoint = endpoints[node];
        return endpoint != null
                && !endpoint.slowDisks.containsValue(false)
                && endpoint.slowHeardNanos < endpoint.lastArrivalNanos;
    }

    public long messagesSent() {
        return sent;
    }

    /** Counts only the messages that had a connection. */
    public Traffic sentBy(NodeId node) {
        return sentBy[node.value()];
    }

    private void started(int node) {
        for (int peer = 1; peer < endpoints.length; peer++) {
            if (peer != node) {
                if (isConnected(node, peer)) {
                    // The peer has not yet noticed that the former process died.
                    disconnect(node, peer);
                } else {
                    scheduleConnect(node, peer);
                }
            }
        }
    }

    private void scheduleConnect(int a, int b) {
        int seen = connectionOf(a, b);
        long delay = millis(prng.nextInt(RECONNECT_MILLIS_MAX)) + latencyNanos();
        time.schedule(delay, "net-connect", () -> {
            if (connectionOf(a, b) != seen || endpoints[a] == null || endpoints[b] == null) {
                return;
            }
            if (cut[a][b] || cut[b][a]) {
                scheduleConnect(a, b);
                return;
            }
            nextConnection(a, b);
            endpoints[a].connected(endpoints[b]);
            endpoints[b].connected(endpoints[a]);
        });
    }

    private void disconnect(int a, int b) {
        if (!isConnected(a, b)) {
            return;
        }
        nextConnection(a, b);
        if (endpoints[a] != null) {
            endpoints[a].disconnected(new NodeId(b));
        }
        if (endpoints[b] != null) {
            endpoints[b].disconnected(new NodeId(a));
        }
        if (endpoints[a] != null && endpoints[b] != null) {
            scheduleConnect(a, b);
        }
    }

    boolean isConnected(int a, int b) {
        return connectionOf(a, b) % 2 == 1;
    }

    private int connectionOf(int a, int b) {
        return connection[Math.min(a, b)][Math.max(a, b)];
    }

    private void nextConnection(int a, int b) {
        connection[Math.min(a, b)][Math.max(a, b)]++;
    }

    private void send(int from, int to, PeerMessage message) {
        tap.onSend(new NodeId(from), new NodeId(to), message);
        sent++;
        if (message instanceof PeerMessage.Status status) {
            lastStatus.put(from, status);
        }
        if (!isConnected(from, to) || happens(options.lossPermille())) {
            return;
        }
        byte[] bytes = PeerWire.encode(message);
        trace.fold(bytes);
        sentBy[from] = sentBy[from].plus(Traffic.of(message, bytes.length));
        if (bytes.length - FrameHeader.BYTES > largestBytes[from][to]) {
            return;
        }
        for (Echo echo : echoes) {
            if (isLostIn(echo, from, to, message, bytes)) {
                return;
            }
        }
        if (lateExchangePermille > 0 && message instanceof PeerMessage.Exchange && happens(lateExchangePermille)) {
            transmit(from, to, bytes, true, lateExchangeMillisMax);
            if (prng.nextInt(2) == 0) {
                return;
            }
        }
        transmit(from, to, bytes, happens(options.latePermille()), options.lateMillisMax());
        if (happens(options.duplicatePermille())) {
            transmit(from, to, bytes, happens(options.latePermille()), options.lateMillisMax());
        }
    }

    private void transmit(int from, int to, byte[] bytes, boolean late, int lateMillisMax) {
        long arrival = time.nowNanos()
                + latencyNanos()
                + slowedNanos[from][to]
                + (late ? millis(1 + prng.nextInt(lateMillisMax)) : 0);
        if (!late && !(faulty && options.reorders())) {
            arrival = Math.max(arrival, lastArrivalNanos[from][to]);
            lastArrivalNanos[from][to] = arrival;
        }
        int sentOn = connectionOf(from, to);
        Endpoint sender = requireNonNull(endpoints[from]);
        time.schedule(arrival - time.nowNanos(), "net-arrival", () -> {
            boolean stillConnected = connectionOf(from, to) == sentOn;
            Endpoint receiver = endpoints[to];
            if (receiver != null && !cut[from][to] && (stillConnected || late) && !receiver.knowsLaterThan(sender)) {
                if (!stillConnected) {
                    sightings.met(RareState.MESSAGE_OUTLIVED_ITS_CONNECTION);
                }
                arrive(from, receiver, bytes);
            }
        });
    }

    private void arrive(int from, Endpoint receiver, byte[] sent) {
        int to = receiver.self.value();
        byte[] bytes = sent;
        if (faulty && nextFlip[from][to] > 0) {
            int bit = (int) (nextFlip[from][to] % (Byte.SIZE * (long) sent.length));
            nextFlip[from][to] = 0;
            bytes = sent.clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
        }
        if (!PeerWire.isIntact(bytes)) {
            sightings.met(RareState.FRAME_DAMAGED);
            disconnect(from, to);
            return;
        }
        if (!Arrays.equals(bytes, sent)) {
            throw new Violation(
                    Invariant.FRAMES_ARRIVE_UNCHANGED, "n" + to + " has accepted a changed frame from n" + from);
        }
        PeerMessage message = PeerWire.decode(bytes);
        tap.onArrival(new NodeId(from), receiver.self, message);
        receiver.deliver(new NodeId(from), message);
    }

    private boolean happens(int permille) {
        return faulty && permille > 0 && prng.nextInt(1000) < permille;
    }

    private long latencyNanos() {
        long drawn = 1_000L * (options.latencyMicros() + prng.nextInt(options.jitterMicros() + 1));
        return faulty ? drawn : Math.min(drawn, calmNanos);
    }

    private static long millis(int millis) {
        return millis * 1_000_000L;
    }

    private final class Endpoint implements Transport {
        private final NodeId self;
        private final VirtualLoop loop;
        /** Rises with each process that starts on any node. */
        private final int process = ++processesStarted;
        /** The latest process of each peer that the receiver was told of. */
        private final Map<NodeId, Integer> processes = new TreeMap<>();

        private final Map<NodeId, Boolean> slowDisks = new TreeMap<>();

        /** When the loop last took a status that turned a disk slow, and when its latest message had arrived. */
        private long slowHeardNanos = -1;

        private long lastArrivalNanos;
        private @Nullable Receiver receiver;
        private boolean closed;

        private Endpoint(NodeId self, VirtualLoop loop) {
            this.self = self;
            this.loop = loop;
        }

        @Override
        public void start(Receiver receiver) {
            this.receiver = receiver;
            endpoints[self.value()] = this;
            started(self.value());
        }

        @Override
        public void reach(NodeId peer, String address) {
            // Every node can be reached by its id.
        }

        @Override
        public void forget(NodeId peer) {
            // A peer that still runs dials again, so a removed node may keep sending messages.
            if (isOpenTo(peer)) {
                disconnect(self.value(), peer.value());
            }
        }

        @Override
        public void send(NodeId to, PeerMessage message) {
            if (isOpenTo(to)) {
                SimulatedNetwork.this.send(self.value(), to.value(), message);
            }
        }

        private boolean isOpenTo(NodeId peer) {
            return !closed && endpoints[self.value()] == this && peer.value() < endpoints.length;
        }

        @Override
        public void close() {
            closed = true;
            if (endpoints[self.value()] == this) {
                died(self.value());
            }
        }

        private void deliver(NodeId from, PeerMessage message) {
            long arrivalNanos = time.nowNanos();
            onLoop(node -> {
                lastArrivalNanos = arrivalNanos;
                if (message instanceof PeerMessage.Status status) {
                    if (status.diskStalled() && !slowDisks.getOrDefault(from, false)) {
                        slowHeardNanos = time.nowNanos();
                    }
                    slowDisks.put(from, status.diskStalled());
                } else {
                    slowDisks.putIfAbsent(from, false);
                }
                node.onMessage(from, message);
            });
        }

        private void connected(Endpoint peer) {
            if (processes.getOrDefault(peer.self, 0) < peer.process) {
                processes.put(peer.self, peer.process);
                onLoop(node -> node.onNewProcess(peer.self));
            }
            onLoop(node -> node.onConnected(peer.self));
        }

        private boolean knowsLaterThan(Endpoint peer) {
            return processes.getOrDefault(peer.self, 0) > peer.process;
        }

        private void disconnected(NodeId peer) {
            onLoop(node -> node.onDisconnected(peer));
        }

        private void onLoop(Consumer<Receiver> callback) {
            loop.execute(() -> {
                if (!closed) {
                    callback.accept(requireNonNull(receiver, "the transport is not started"));
                }
            });
        }
    }
}
