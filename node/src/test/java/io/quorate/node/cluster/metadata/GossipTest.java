/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.seam.ClockReading;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.node.testing.QueuedLoop;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A node's list of its leaderships")
class GossipTest {
    private static final NodeId PEER = new NodeId(2);

    private final List<PeerMessage.Status> sent = new ArrayList<>();
    private final Gossip gossip = new Gossip(
            new QueuedLoop(),
            new Recording(),
            () -> List.of(PEER),
            () -> new Gossip.Self("a:1", "a:2", "", "", 1, OptionalInt.of(0), PeerMessage.Lineage.NONE),
            () -> false,
            () -> false,
            () -> new ClockReading(1, 1));

    private void lead(int groups) {
        LongStream.rangeClosed(1, groups).forEach(group -> gossip.leads(group, 1));
    }

    /** One character for each regular status: L if it has the list. */
    private String next(int statuses) {
        sent.clear();
        for (int i = 0; i < statuses; i++) {
            gossip.repeat();
        }
        return sent.stream().map(status -> status.complete() ? "L" : ".").collect(Collectors.joining());
    }

    @Test
    @DisplayName("is in every status if it is short")
    void shortList() {
        lead(100);

        assertEquals("LLLLLL", next(6));
    }

    @Test
    @DisplayName("is repeated rarely if it is long, except after a change or a new connection")
    void longList() {
        lead(500);
        assertEquals("LLL......L..", next(12));

        gossip.leadsNoMore(500);
        assertEquals("LLL..", next(5));

        gossip.tellAll(PEER);
        assertEquals("LLL..", next(5));
    }

    private final class Recording implements Transport {
        @Override
        public void send(NodeId to, PeerMessage message) {
            sent.add((PeerMessage.Status) message);
        }

        @Override
        public void start(Receiver receiver) {}

        @Override
        public void reach(NodeId peer, String address) {}

        @Override
        public void forget(NodeId peer) {}

        @Override
        public void close() {}
    }
}
