/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.ForgetfulRelay;
import io.quorate.wire.RecordBatchBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A client's connections")
@Timeout(120)
class ConnectionsTest {
    private static final ReaderConfig FOLLOWING = new ReaderConfig(Position.offset(0), OptionalLong.empty(), 0, true);
    private static final int CALLS_OF_ONE_CONNECTION = 1_024;

    private final List<Socket> reserved = new ArrayList<>();
    private FakeCluster cluster;
    private QuorateClient client;

    /** The first call of a process loads gRPC, which can take longer than the timeouts of these tests. */
    @BeforeAll
    static void loadClasses() {
        try (FakeCluster nodes = new FakeCluster(1, 1);
                QuorateClient patient = QuorateClient.connect(nodes.uri())) {
            patient.admin().tail(FakeCluster.TOPIC, 0);
        }
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        cluster.close();
        for (Socket socket : reserved) {
            socket.close();
        }
    }

    /** A port that refuses connections. The test holds it, so no process can listen there. */
    private int deadPort() throws IOException {
        Socket socket = new Socket();
        reserved.add(socket);
        socket.bind(new InetSocketAddress("127.0.0.1", 0));
        return socket.getLocalPort();
    }

    private String deadAddress() throws IOException {
        return "127.0.0.1:" + deadPort();
    }

    private void start(int nodes, int... known) {
        cluster = new FakeCluster(nodes, 1);
        client = QuorateClient.connect(known.length == 0 ? cluster.uri() : cluster.uri(known));
    }

    private static LogRecord record(String value) {
        return LogRecord.of(value.getBytes(UTF_8));
    }

    private void append(int bytes) {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        batch.append(5, null, new byte[bytes]);
        cluster.append(0, batch.buildView(7, 0, 0));
    }

    @Test
    @DisplayName("have room for requests, no matter how many readers there are")
    void manyReaders() throws Exception {
        cluster = new FakeCluster(1, 1);
        client = QuorateClient.connect(new ClientConfig(
                ClientConfig.addressesIn(cluster.uri()),
                Duration.ofSeconds(3),
                Duration.ofMillis(5),
                Duration.ofMillis(50)));
        for (int i = 0; i < CALLS_OF_ONE_CONNECTION; i++) {
            client.reader(FakeCluster.TOPIC, 0, FOLLOWING);
        }
        cluster.awaitRequests("Read 0@1", CALLS_OF_ONE_CONNECTION);

        assertEquals(0, client.admin().tail(FakeCluster.TOPIC, 0).highWatermark());
    }

    @Test
    @DisplayName("accept a bounded amount of data for readers that are not polled")
    void readersThatNobodyPolls() throws Exception {
        int readers = 12;
        start(1);
        append(500_000);
        cluster.node(1).backlogBytes = 12 << 20;
        for (int i = 0; i < readers; i++) {
            client.reader(FakeCluster.TOPIC, 0, FOLLOWING);
        }
        cluster.awaitRequests("Read 0@1", readers);

        long sent = settled();

        // All readers together have 64 MiB. The rest is in the buffers of sockets and node.
        assertTrue(sent < 96 << 20, sent / (1 << 20) + " MiB of " + readers * 12);
    }

    /** The bytes that the node has sent once it sends no more. */
    private long settled() throws InterruptedException {
        synchronized (cluster) {
            long before = -1;
            while (cluster.node(1).sentOfBacklog != before) {
                before = cluster.node(1).sentOfBacklog;
                cluster.wait(500);
            }
            return before;
        }
    }

    @Test
    @DisplayName("cause one question about the leader when a reader gets nothing, and then a pause")
    @MostlyWaits
    void idleReader() throws Exception {
        start(1);
        client.reader(FakeCluster.TOPIC, 0, FOLLOWING);
        cluster.awaitRequests("Read 0@1", 1);
        cluster.awaitRequests("DescribeTopic@1", 1);
        long first = System.nanoTime();

        cluster.awaitRequests("DescribeTopic@1", 2);

        assertTrue(System.nanoTime() - first > TimeUnit.SECONDS.toNanos(1));
    }

    @Test
    @DisplayName("end the streams of finished producers and readers without a reset")
    void noResets() throws Exception {
        start(1);
        try (Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT)) {
            producer.send(record("a")).get(60, TimeUnit.SECONDS);
            producer.send(record("b")).get(60, TimeUnit.SECONDS);
        }
        cluster.awaitRequests("End session@1", 1);

        ReaderConfig one = new ReaderConfig(Position.earliest(), OptionalLong.empty(), 1, false);
        try (Reader reader = client.reader(FakeCluster.TOPIC, 0, one)) {
            assertEquals(1, reader.poll(Duration.ofSeconds(60)).size());
        }
        client.admin().tail(FakeCluster.TOPIC, 0);

        assertEquals(
                List.of(),
                cluster.requests.stream()
                        .filter(request -> request.startsWith("Reset"))
                        .toList());
    }

    @Test
    @DisplayName("do not use the proxy that the process has for web pages")
    void proxy() throws IOException {
        int port = deadPort();
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(new ProxySelector() {
            @Override
            public List<Proxy> select(URI uri) {
                return List.of(new Proxy(Proxy.Type.HTTP, new InetSocketAddress("127.0.0.1", port)));
            }

            @Override
            public void connectFailed(URI uri, SocketAddress address, IOException failure) {}
        });
        try {
            start(1);
            assertEquals(1, client.admin().describeCluster().nodes().size());
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    @Test
    @DisplayName("stay at the bootstrap address of a leader whose advertised address cannot be reached")
    void unreachableAdvertisedAddress() throws Exception {
        String nowhere = deadAddress();
        start(3, 1);
        cluster.nodes.forEach(node -> node.advertise = Optional.of(nowhere));

        try (Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT);
                Reader reader = client.reader(FakeCluster.TOPIC, 0, FOLLOWING)) {
            assertEquals(0, producer.send(record("a")).get(60, TimeUnit.SECONDS).offset());
            assertEquals(1, reader.poll(Duration.ofSeconds(60)).size());
        }
    }

    @Test
    @DisplayName("return to the leader's own address after a failure, when its bootstrap address leads to another node")
    void bootstrapAddressMoves() throws Exception {
        cluster = new FakeCluster(2, 1);
        cluster.metadataLeader = 2;
        cluster.topicExists = false;
        try (ForgetfulRelay balancer = new ForgetfulRelay(cluster.node(2).address())) {
            client = QuorateClient.connect(balancer.address());
            client.admin().describeCluster();
            balancer.leadTo(cluster.node(1).address());
            synchronized (cluster) {
                cluster.node(2).refusals.add(Status.UNAVAILABLE.asRuntimeException());
            }

            assertEquals(
                    FakeCluster.TOPIC,
                    client.admin().createTopic(FakeCluster.TOPIC, 1, 1).name());
        }
    }

    @Test
    @DisplayName("are replaced when a firewall has dropped them, long before the delivery timeout")
    @MostlyWaits
    void forgottenConnections() throws Exception {
        cluster = new FakeCluster(1, 1);
        try (ForgetfulRelay relay = new ForgetfulRelay(cluster.node(1).address())) {
            cluster.node(1).advertise = Optional.of(relay.address());
            client = QuorateClient.connect(relay.address());
            Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT);
            Reader reader = client.reader(FakeCluster.TOPIC, 0, FOLLOWING);
            producer.send(record("a")).get(60, TimeUnit.SECONDS);
            assertEquals(1, reader.poll(Duration.ofSeconds(60)).size());

            relay.forgetConnections();

            assertEquals(1, producer.send(record("b")).get(20, TimeUnit.SECONDS).offset());
            assertEquals(1, reader.poll(Duration.ofSeconds(20)).size());
        }
    }

    @Test
    @DisplayName("that fail at an advertised address are reported with the setting to correct")
    void whoToldTheAddress() throws Exception {
        String nowhere = deadAddress();
        cluster = new FakeCluster(3, 1);
        client = QuorateClient.connect(new ClientConfig(
                ClientConfig.addressesIn(cluster.uri(1)),
                Duration.ofSeconds(2),
                Duration.ofMillis(5),
                Duration.ofMillis(50)));
        cluster.elect(0, 2);
        cluster.node(2).advertise = Optional.of(nowhere);

        QuorateException error =
                assertThrows(QuorateException.class, () -> client.admin().tail(FakeCluster.TOPIC, 0));

        assertTrue(error.getMessage().contains(nowhere), error.getMessage());
        assertTrue(error.getMessage().contains("client.advertise"), error.getMessage());
    }

    @Test
    @DisplayName("to addresses without a node do not count when a topic may have been deleted")
    void deadBootstrapAddresses() throws Exception {
        cluster = new FakeCluster(1, 1);
        client = QuorateClient.connect(String.join(",", cluster.uri(), deadAddress(), deadAddress(), deadAddress()));
        Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT);
        synchronized (cluster) {
            cluster.topicExists = false;
            cluster.partitions.get(0).leaderId = 0;
        }

        producer.send(record("a"), (result, error) -> cluster.note(error.reason()));

        cluster.awaitRequests("UNKNOWN_TOPIC", 1);
    }

    @Test
    @DisplayName("are closed with the client, and later requests are refused")
    void closedClient() {
        start(1);
        Admin admin = client.admin();
        client.close();

        assertThrows(IllegalStateException.class, admin::listTopics);
        assertThrows(IllegalStateException.class, () -> admin.tail(FakeCluster.TOPIC, 0));
    }
}
