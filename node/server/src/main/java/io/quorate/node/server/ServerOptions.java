/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.node.api.KafkaListener;
import io.quorate.node.cluster.setup.NodeSettings;
import io.quorate.node.config.AuthConfig;
import io.quorate.node.config.EffectiveConfig;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.config.ThreadsConfig;
import io.quorate.node.config.TlsConfig;
import io.quorate.node.config.TlsMode;
import io.quorate.node.protocol.http.exchange.HttpOptions;
import io.quorate.node.server.surroundings.Exposure;
import io.quorate.node.server.surroundings.ListenAddresses;
import io.quorate.raft.log.NodeId;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The options with which a server starts. In an address to listen on, port 0 means any free port.
 *
 * @param settings the node's settings; port 0 in its own addresses is replaced by the port that was bound
 * @param dataDirectory the directory that only this node uses
 * @param clientListen the address on which the node accepts clients
 * @param peerListen the address on which the node accepts peers; port 0 suits only a cluster of one node
 * @param metricsListen the address on which the node serves metrics; empty if metrics are off
 * @param faultInjection whether the peer port offers the fault service; never use it in production
 * @param maxUnreadBytes limit of the responses that clients have not read yet
 * @param onFatal is called once, on its own thread, after a fatal error has stopped the server; the process should then
 *     exit with an error
 * @param http the options of the HTTP port; empty if HTTP is off
 * @param tls empty if TLS is off
 * @param adminFile the file with the password of the first administrator
 * @param maxConnections limit of the connections at the client port and the Kafka port together
 * @param kafkaListen the addresses on which the node accepts Kafka's clients, by the name of the listener
 * @param configuration the text and the source of each value, for operators; empty if a program has made the values
 */
public record ServerOptions(
        NodeSettings settings,
        Path dataDirectory,
        InetSocketAddress clientListen,
        InetSocketAddress peerListen,
        Optional<InetSocketAddress> metricsListen,
        boolean faultInjection,
        long maxUnreadBytes,
        Consumer<Throwable> onFatal,
        Optional<HttpOptions> http,
        Optional<TlsConfig> tls,
        Optional<Path> adminFile,
        int maxConnections,
        AuthConfig auth,
        Map<String, InetSocketAddress> kafkaListen,
        Optional<EffectiveConfig> configuration) {
    private static final String ANY_PORT = ":0";

    static {
        // Java caches failed name lookups for 10 s and successful ones for 30 s. That is too long, because nodes start
        // in any order and may come back at other addresses. This must run before the process looks up any name.
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        Security.setProperty("networkaddress.cache.ttl", "5");
    }

    public ServerOptions {
        Objects.requireNonNull(settings, "settings");
        Objects.requireNonNull(dataDirectory, "dataDirectory");
        Objects.requireNonNull(clientListen, "clientListen");
        Objects.requireNonNull(peerListen, "peerListen");
        Objects.requireNonNull(metricsListen, "metricsListen");
        Objects.requireNonNull(onFatal, "onFatal");
        Objects.requireNonNull(http, "http");
    }

    /** Takes the options from a configuration, and resolves the host names to listen on. */
    public static ServerOptions of(NodeConfig config, Consumer<Throwable> onFatal) {
        Map<String, InetSocketAddress> kafkaListen = new TreeMap<>();
        config.kafkaListen().forEach((name, address) -> kafkaListen.put(name, ListenAddresses.resolve(address)));
        return new ServerOptions(
                config.settings().with(OpenFiles.room()),
                config.dataDirectory(),
                ListenAddresses.resolve(config.clientListen()),
                ListenAddresses.resolve(config.peerListen()),
                config.metricsListen().map(ListenAddresses::resolve),
                config.faultInjection(),
                config.maxUnreadBytes(),
                onFatal,
                config.http()
                        .map(http -> new HttpOptions(
                                ListenAddresses.resolve(http.listen()),
                                http.allowedHosts(),
                                http.allowedOrigins(),
                                http.maxConnections(),
                                http.refuseHttp10Reads())),
                config.tls(),
                config.adminFile(),
                config.maxConnections(),
                config.auth(),
                kafkaListen,
                config.configuration());
    }

    /** Like {@link #of}, but waits until each address to listen on is one of this machine. */
    public static ServerOptions awaitAddresses(NodeConfig config, Consumer<Throwable> onFatal)
            throws InterruptedException {
        return ListenAddresses.await(config.nodeId(), () -> of(config, onFatal), ServerOptions::listeners);
    }

    /** Returns a copy that listens on any free ports of the same hosts. The advertised addresses and the named listeners stay. */
    public ServerOptions onAnyPorts() {
        Map<String, InetSocketAddress> kafka = new TreeMap<>(kafkaListen);
        kafka.computeIfPresent(KafkaListener.DEFAULT, (name, address) -> anyPort(address));
        return new ServerOptions(
                settings,
                dataDirectory,
                anyPort(clientListen),
                anyPort(peerListen),
                metricsListen.map(ServerOptions::anyPort),
                faultInjection,
                maxUnreadBytes,
                onFatal,
                http.map(options -> options.withListen(anyPort(options.listen()))),
                tls,
                adminFile,
                maxConnections,
                auth,
                kafka,
                configuration);
    }

    /** Returns the settings with the ports that were bound in place of port 0. */
    NodeSettings settingsWith(int clientPort, int peerPort) {
        SortedMap<NodeId, String> peers = new TreeMap<>(settings.peerAddresses());
        peers.computeIfPresent(settings.nodeId(), (self, address) -> withActualPort(address, peerPort));
        return settings.withAddresses(peers, withActualPort(settings.clientAddress(), clientPort));
    }

    private static String withActualPort(String address, int port) {
        return address.endsWith(ANY_PORT)
                ? address.substring(0, address.length() - ANY_PORT.length() + 1) + port
                : address;
    }

    InetSocketAddress kafkaListen(KafkaListener listener) {
        return Objects.requireNonNull(kafkaListen.get(listener.name()), "each listener has an address to listen on");
    }

    /** The number of I/O loops. The property replaces the default, so that a test can give loops to all its servers. */
    int ioLoops() {
        int byMachine = ThreadsConfig.defaultIoLoops(Runtime.getRuntime().availableProcessors());
        return configuration.flatMap(ThreadsConfig::ioLoops).orElse(Integer.getInteger("quorate.ioLoops", byMachine));
    }

    /** Whether other machines may be able to reach any of the ports. */
    boolean listensBeyondLoopback() {
        return !keysBeyondLoopback().isEmpty();
    }

    /** Whether the node serves only with TLS and logins. */
    boolean mustBeSecured() {
        return listensBeyondLoopback() && !NodeConfig.allowsOpen(configuration);
    }

    Exposure exposure() {
        return new Exposure(
                mustBeSecured() ? keysBeyondLoopback() : List.of(),
                tls.map(TlsConfig::mode).orElse(TlsMode.OFF),
                adminFile.isPresent(),
                dataDirectory);
    }

    /** The keys of the ports that other machines may be able to reach. */
    private List<String> keysBeyondLoopback() {
        return listeners().entrySet().stream()
                .filter(port -> port.getValue().isUnresolved()
                        || !port.getValue().getAddress().isLoopbackAddress())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The addresses to listen on, by the keys that set them. */
    private Map<String, InetSocketAddress> listeners() {
        Map<String, InetSocketAddress> byKey = new TreeMap<>();
        byKey.put("client.listen", clientListen);
        byKey.put("peer.listen", peerListen);
        settings.kafka().all().forEach(listener -> byKey.put(listener.listenKey(), kafkaListen(listener)));
        http.ifPresent(options -> byKey.put("http.listen", options.listen()));
        metricsListen.ifPresent(address -> byKey.put("metrics.listen", address));
        return byKey;
    }

    private static InetSocketAddress anyPort(InetSocketAddress address) {
        return new InetSocketAddress(address.getAddress(), 0);
    }
}
