/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.links;

import io.quorate.benchmarks.peers.Contender;
import io.quorate.benchmarks.peers.KafkaContender;
import io.quorate.benchmarks.peers.KafkaPortContender;
import io.quorate.benchmarks.peers.QuorateContender;
import io.quorate.benchmarks.peers.Trial;
import io.quorate.client.QuorateClient;
import io.quorate.client.link.LinkConfig;
import io.quorate.client.link.LinkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/** The source and the target of all copies. The source has a second listener, which lies behind a {@link DelayingRelay}. */
final class Clusters implements AutoCloseable {
    private static final String HOST = "127.0.0.1:";
    private static final int SOURCE_PORTS = Contender.FIRST_BASE_PORT + 20;
    private static final int FAR_PORT = SOURCE_PORTS + 2;
    private static final int RELAY_PORT = SOURCE_PORTS + 3;

    static final String NEAR = HOST + (SOURCE_PORTS + 1);
    static final String FAR = HOST + RELAY_PORT;

    final Trial source;
    final Trial target;
    final List<String> targetAddresses;
    final Admin sourceAdmin;
    final Admin targetAdmin;
    final QuorateClient quorate;

    private final Path sources;
    private final DelayingRelay relay = new DelayingRelay(RELAY_PORT, FAR_PORT);

    Clusters(Path root, Path directory) throws Exception {
        sources = Files.createDirectories(directory.resolve("sources")).toAbsolutePath();
        QuorateContender nodes = new QuorateContender(
                root.resolve("bin/quorate"), Contender.FIRST_BASE_PORT, List.of("links.sources_dir=" + sources));
        KafkaPortContender withPort = new KafkaPortContender(nodes, Map.of());
        target = new Trial(directory);
        target.start(withPort);
        source = new Trial(directory);
        source.start(new KafkaContender(
                root.resolve("benchmarks/kafka/target/dependency"),
                false,
                SOURCE_PORTS,
                1,
                List.of(
                        "listeners=PLAINTEXT://" + NEAR + ",FAR://" + HOST + FAR_PORT + ",CONTROLLER://" + HOST
                                + (SOURCE_PORTS + 11),
                        "advertised.listeners=PLAINTEXT://" + NEAR + ",FAR://" + FAR,
                        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT,CONTROLLER:PLAINTEXT",
                        "socket.send.buffer.bytes=-1"),
                Map.of()));
        targetAddresses = withPort.bootstrap();
        sourceAdmin = Admin.create(Map.of("bootstrap.servers", NEAR));
        targetAdmin = Admin.create(Map.of("bootstrap.servers", targetAddresses));
        quorate = QuorateClient.connect(nodes.clientConfig());
        Contender.await(
                "all nodes",
                Contender.LEADER_POLL,
                () -> targetAdmin.describeCluster().nodes().get().size() == Contender.NODES);
    }

    /** The link gets the name of its topic. */
    void link(String topic, String address) throws IOException {
        Files.writeString(sources.resolve(topic + ".properties"), "bootstrap.servers=" + address);
        LinkPlan plan = quorate.links().create(topic, LinkConfig.NONE.withTopics(List.of(topic)));
        if (!plan.created()) {
            throw new IllegalStateException("the link was refused: " + plan.problems());
        }
    }

    @Override
    public void close() throws IOException {
        try (relay;
                source;
                target) {
            quorate.close();
            sourceAdmin.close();
            targetAdmin.close();
        }
    }
}
