/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.fake.ClaimedPort;
import io.quorate.client.fake.FakeCluster;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("When no node serves a request in time, the error")
class OutagesTest extends ProducerFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private void connect(String nodes) {
        client = QuorateClient.connect(ClientConfig.of(nodes).withRequestTimeout(TIMEOUT));
    }

    @Test
    @DisplayName("names disks that have filled up, although no node leads and so none refuses")
    void fullDisks() throws Exception {
        Producer producer = producer(3, 1, ProducerConfig.DEFAULT.withDeliveryTimeout(TIMEOUT));
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.node(2).diskFull = true;
            cluster.node(3).diskFull = true;
            cluster.elect(0, 0);
        }
        cluster.node(1).kill();

        QuorateException error = failure(producer.send(record("b")));

        assertTrue(error.getMessage().contains("the disks are full on the nodes 2, 3"), error.getMessage());
        assertEquals("2,3", error.metadata().get("full_disks"));
        assertEquals("2", error.metadata().get("answering_nodes"));
    }

    @Test
    @DisplayName("names the leader's advertised address, although the node that was reached has refused")
    void advertisedAddress() {
        cluster = new FakeCluster(3, 1);
        cluster.metadataLeader = 2;
        try (ClaimedPort silent = ClaimedPort.any()) {
            String nowhere = "127.0.0.1:" + silent.number();
            cluster.node(2).advertise = Optional.of(nowhere);
            connect(cluster.uri(1));

            QuorateException error =
                    assertThrows(QuorateException.class, () -> client.admin().createTopic("new", 1, 3));

            assertEquals("NOT_LEADER", error.reason());
            assertTrue(error.getMessage().contains("client.advertise"), error.getMessage());
            assertTrue(error.getMessage().contains("withForwarding"), error.getMessage());
            assertEquals(nowhere, error.metadata().get("unreachable_addresses"));
        }
    }

    @Test
    @DisplayName("does not blame the address of a node that takes the connection, and is only slow")
    void slowNode() {
        cluster = new FakeCluster(3, 1);
        cluster.metadataLeader = 2;
        cluster.node(2).mute = true;
        connect(cluster.uri(1));

        QuorateException error =
                assertThrows(QuorateException.class, () -> client.admin().createTopic("new", 1, 3));

        assertFalse(error.getMessage().contains("client.advertise"), error.getMessage());
        assertFalse(error.metadata().containsKey("unreachable_addresses"));
    }

    @Test
    @DisplayName("comes for a reader whose only node is frozen, although its stream stays open")
    void frozenNode() throws Exception {
        cluster = new FakeCluster(1, 1);
        connect(cluster.uri());
        get(client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT).send(record("a")));
        Reader reader =
                client.reader(FakeCluster.TOPIC, 0, ReaderConfig.fromStart().withFollow(true));
        assertEquals(1, reader.poll(Duration.ofSeconds(30)).size());

        synchronized (cluster) {
            cluster.node(1).mute = true;
        }

        assertTrue(assertThrows(QuorateException.class, () -> reader.poll(Duration.ofSeconds(30)))
                .isRetriable());
    }
}
