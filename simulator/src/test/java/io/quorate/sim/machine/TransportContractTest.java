/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Heartbeat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@Tag("sockets")
@DisplayName("A transport, real or simulated,")
class TransportContractTest {
    private static final NodeId N1 = new NodeId(1);
    private static final NodeId N2 = new NodeId(2);
    private static final long A_WHILE_NANOS = 50_000_000;

    /** One process of a node, which has only a transport and records its callbacks. */
    private static final class Node implements Transport.Receiver {
        final Side side;
        final EventLoop loop;
        final Transport transport;
        final List<String> events = new CopyOnWriteArrayList<>();
        final List<PeerMessage> messages = new CopyOnWriteArrayList<>();

        Node(Side side, NodeId id) {
            this.side = side;
            this.loop = side.newLoop();
            this.transport = side.newTransport(id, loop);
        }

        Node start() {
            side.run(loop, () -> transport.start(this));
            return this;
        }

        void send(NodeId to, List<PeerMessage> sent) {
            side.run(loop, () -> sent.forEach(message -> transport.send(to, message)));
        }

        void awaitEvents(String... expected) {
            side.await(List.of(expected).toString(), () -> events.size() >= expected.length);
            assertEquals(
                    List.of(expected), events.stream().limit(expected.length).toList());
        }

        @Override
        public void onMessage(NodeId from, PeerMessage message) {
            note("message of " + from);
            messages.add(message);
        }

        @Override
        public void onConnected(NodeId peer) {
            note("connected " + peer);
        }

        @Override
        public void onDisconnected(NodeId peer) {
            note("lost " + peer);
        }

        @Override
        public void onNewProcess(NodeId peer) {
            note("new " + peer);
        }

        private void note(String event) {
            events.add(loop.inEventLoop() ? event : event + ", off the loop");
        }
    }

    private Node first;
    private Node second;

    private void connect(Side side) {
        first = new Node(side, N1);
        second = new Node(side, N2);
        first.start();
        second.start();
        first.awaitEvents("new n2", "connected n2");
        second.awaitEvents("new n1", "connected n1");
    }

    private static List<PeerMessage> heartbeats(int firstRound, int count) {
        return IntStream.range(firstRound, firstRound + count)
                .<PeerMessage>mapToObj(round -> new PeerMessage.ForGroup(4, new Heartbeat(1, 0, round)))
                .toList();
    }

    @OnBothSides
    @DisplayName("delivers messages of one kind once and in order, in both directions, while the network has no fault")
    void delivers(Side side) {
        connect(side);

        first.send(N2, heartbeats(1, 100));
        second.send(N1, heartbeats(7, 1));

        side.await("all messages", () -> second.messages.size() >= 100 && !first.messages.isEmpty());
        assertEquals(heartbeats(1, 100), second.messages);
        assertEquals(heartbeats(7, 1), first.messages);
    }

    @OnBothSides
    @DisplayName("drops messages to itself, to an unknown node, and to a node that is not connected")
    void drops(Side side) {
        first = new Node(side, N1);
        second = new Node(side, N2);
        first.start();

        for (NodeId to : List.of(N1, N2, new NodeId(99))) {
            first.send(to, heartbeats(1, 1));
        }
        side.pass(first.loop, A_WHILE_NANOS);
        second.start();
        first.awaitEvents("new n2", "connected n2");
        first.send(N2, heartbeats(2, 1));

        side.await("a message", () -> !second.messages.isEmpty());
        assertEquals(heartbeats(2, 1), second.messages);
        assertEquals(List.of(), first.messages);
        assertEquals(List.of(), side.thrown);
    }

    @OnBothSides
    @DisplayName("reports the end of a peer, and announces its next process before that one's first message")
    void restart(Side side) {
        connect(side);

        side.run(second.loop, second.transport::close);
        first.awaitEvents("new n2", "connected n2", "lost n2");
        Node restarted = new Node(side, N2).start();
        restarted.awaitEvents("new n1", "connected n1");
        first.awaitEvents("new n2", "connected n2", "lost n2", "new n2", "connected n2");
        restarted.send(N1, heartbeats(1, 1));

        first.awaitEvents("new n2", "connected n2", "lost n2", "new n2", "connected n2", "message of n2");
    }

    @OnBothSides
    @DisplayName("breaks the connection with a peer that it forgets, and ignores an unknown one")
    void forget(Side side) {
        connect(side);

        side.run(first.loop, () -> {
            first.transport.forget(new NodeId(99));
            first.transport.forget(N2);
        });

        first.awaitEvents("new n2", "connected n2", "lost n2");
        second.awaitEvents("new n1", "connected n1", "lost n1");
    }

    @OnBothSides
    @DisplayName("calls its receiver no more once it is closed, not even for an earlier event")
    void closed(Side side) {
        connect(side);

        side.run(first.loop, () -> {
            first.transport.forget(N2);
            first.transport.close();
            first.transport.close();
            first.transport.send(N2, heartbeats(1, 1).get(0));
        });
        second.send(N1, heartbeats(1, 1));
        second.awaitEvents("new n1", "connected n1", "lost n1");
        side.pass(first.loop, A_WHILE_NANOS);

        assertEquals(List.of("new n2", "connected n2"), first.events);
        assertEquals(List.of(), second.messages);
    }
}
