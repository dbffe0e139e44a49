/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.client.ClientConfig;
import io.quorate.client.Credentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.Tls;
import io.quorate.node.feature.Feature;
import io.quorate.testkit.NodeInThisJvm;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of three nodes in this JVM, with an authority and an administrator of its own. Its applications are close by. Links
 * come from afar: each node advertises a {@link Balancer} as its Kafka port, which delays the answers.
 */
final class Region implements AutoCloseable {
    static final String LINK = "dr";
    static final String LINK_USER = "link";
    static final String PASSWORD = "a long password";

    private static final int NODES = 3;
    private static final int ROUND_TRIP_MILLIS = 100;

    private final String name;
    private final Path directory;
    private final List<String> clientAddresses = freeAddresses();
    private final List<Balancer> fromAfar = new ArrayList<>();
    private final List<NodeInThisJvm> nodes = new ArrayList<>();
    private final QuorateClient admin;

    /** @param firstId the nodes of a JVM need different ids, or they would share their logs */
    Region(Path parent, String name, int firstId) throws IOException {
        this.name = name;
        this.directory = parent.resolve(name);
        Files.createDirectories(sourceFile().getParent());
        CertificateAuthority authority = CertificateAuthority.create(name);
        Pem.write(caFile(), authority.own().chain());
        Files.writeString(passwordFile(), PASSWORD + " of " + name);
        Path adminFile = Files.writeString(directory.resolve("admin"), "admin:" + Files.readString(passwordFile()));
        List<String> peers = freeAddresses();
        List<String> kafka = freeAddresses();
        String members = IntStream.range(0, NODES)
                .mapToObj(i -> (firstId + i) + "@" + peers.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < NODES; i++) {
            int id = firstId + i;
            Balancer relay = new Balancer(List.of(kafka.get(i)));
            relay.delayAnswers(ROUND_TRIP_MILLIS);
            fromAfar.add(relay);
            Path certificate = directory.resolve("node-" + id + ".crt");
            Path key = directory.resolve("node-" + id + ".key");
            authority.issueNode(id, List.of("127.0.0.1")).write(certificate, key);
            Map<String, String> settings = new TreeMap<>(LiveCluster.SLOW_TICKS);
            settings.put("QUORATE_CLUSTER_ID", name);
            settings.put("QUORATE_CLUSTER_NODES", members);
            settings.put("QUORATE_NODE_ID", Integer.toString(id));
            settings.put("QUORATE_NODE_JOIN", "false");
            settings.put("QUORATE_DATA_DIR", LiveCluster.dataOf(directory, id).toString());
            settings.put("QUORATE_CLIENT_LISTEN", clientAddresses.get(i));
            settings.put("QUORATE_KAFKA_LISTEN", kafka.get(i));
            settings.put("QUORATE_KAFKA_ADVERTISE", relay.address());
            settings.put("QUORATE_TLS_CA_FILE", caFile().toString());
            settings.put("QUORATE_TLS_CERT_FILE", certificate.toString());
            settings.put("QUORATE_TLS_KEY_FILE", key.toString());
            settings.put("QUORATE_AUTH_ADMIN_FILE", adminFile.toString());
            settings.put(
                    "QUORATE_LINKS_SOURCES_DIR", directory.resolve("sources").toString());
            settings.put("QUORATE_LOG_ZERO_AHEAD_BYTES", "0");
            nodes.add(new NodeInThisJvm(settings, directory.resolve("node-" + id + ".log")));
        }
        admin = QuorateClient.connect(adminConfig());
    }

    private static List<String> freeAddresses() {
        return LiveCluster.freePorts(NODES).stream()
                .map(port -> "127.0.0.1:" + port)
                .toList();
    }

    void awaitReady() {
        try (ClusterProbe probe = new ClusterProbe(adminConfig())) {
            Await.until(
                    name + " is ready for links",
                    LiveCluster.START_LIMIT,
                    () -> probe.ask(clientAddresses, Await.HANG).values().stream()
                                    .filter(view -> view.getFeatureLevel() >= Feature.LINKS.level())
                                    .count()
                            == NODES);
        }
    }

    /** The file that leads from this region's nodes to the other region. */
    Path sourceFile() {
        return directory.resolve("sources").resolve(LINK + ".properties");
    }

    void writeSourceFile(Region source) throws IOException {
        Files.write(
                sourceFile(),
                List.of(
                        source.fromAfar.stream()
                                .map(Balancer::address)
                                .collect(Collectors.joining(",", "bootstrap.servers=", "")),
                        "tls.ca_file=" + source.caFile(),
                        "sasl.mechanism=SCRAM-SHA-512",
                        "sasl.user=" + LINK_USER,
                        "sasl.password=" + PASSWORD));
    }

    /** The command that saves the administrator's login under the region's name. */
    List<String> addContext() {
        return List.of(
                "context",
                "add",
                name,
                "--bootstrap",
                String.join(",", clientAddresses),
                "--ca-file",
                caFile().toString(),
                "--user",
                "admin",
                "--password-file",
                passwordFile().toString());
    }

    QuorateClient admin() {
        return admin;
    }

    QuorateClient connect(String user) {
        return QuorateClient.connect(config().withCredentials(Credentials.password(user, PASSWORD)));
    }

    private ClientConfig adminConfig() {
        return config().withCredentials(Credentials.passwordFile("admin", passwordFile()));
    }

    private ClientConfig config() {
        return ClientConfig.of(clientAddresses).withTls(Tls.trusting(caFile())).withRequestTimeout(Await.HANG);
    }

    /** No byte of a link passes any more, and nobody is told. The region's own applications go on. */
    void cutOff() {
        fromAfar.forEach(relay -> relay.stall(true));
    }

    void reconnect() {
        fromAfar.forEach(relay -> relay.stall(false));
    }

    private Path caFile() {
        return directory.resolve("ca.crt");
    }

    private Path passwordFile() {
        return directory.resolve("admin.password");
    }

    @Override
    public String toString() {
        return name;
    }

    @Override
    public void close() throws IOException {
        admin.close(Duration.ZERO);
        nodes.forEach(NodeInThisJvm::kill);
        for (Balancer relay : fromAfar) {
            relay.close();
        }
    }
}
