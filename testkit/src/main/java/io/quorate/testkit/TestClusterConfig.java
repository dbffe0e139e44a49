/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The size and settings of a {@link TestCluster}. Immutable. */
public final class TestClusterConfig {
    private static final int MAX_NODES = 9;

    /** Sizes for nodes that share a test's heap and a disk that may be small. The timing of Raft is the usual one. */
    private static final Map<String, String> SMALL = Map.of(
            "log.zero_ahead_bytes", "0",
            "limits.max_tail_bytes", "16MiB",
            "disk.low_free_bytes", "0",
            "disk.critical_free_bytes", "0",
            "disk.stall_timeout_ms", "10s");

    private static final Set<String> SET_BY_THE_KIT = Set.of(
            "cluster.id",
            "cluster.nodes",
            "node.id",
            "node.join",
            "data.dir",
            "client.listen",
            "client.advertise",
            "peer.listen",
            "kafka.listen",
            "kafka.advertise",
            "http.listen",
            "metrics.listen");

    final int nodes;
    final boolean http;
    final boolean secure;
    final Map<String, String> settings;
    /** That of node 1 first; empty if the nodes have none. */
    final List<String> zones;

    private TestClusterConfig(
            int nodes, boolean http, boolean secure, Map<String, String> settings, List<String> zones) {
        this.nodes = nodes;
        this.http = http;
        this.secure = secure;
        this.settings = Map.copyOf(settings);
        this.zones = zones;
    }

    /** A cluster of this many nodes, without HTTP. One node starts fastest; three survive the loss of one. */
    public static TestClusterConfig ofNodes(int nodes) {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw new IllegalArgumentException("a cluster has 1 to " + MAX_NODES + " nodes, not " + nodes);
        }
        return new TestClusterConfig(nodes, false, false, SMALL, List.of());
    }

    /** Serves HTTP too, at {@link TestNode#httpUri}. */
    public TestClusterConfig withHttp() {
        return new TestClusterConfig(nodes, true, secure, settings, zones);
    }

    /** Requires TLS, a login and rights. {@link TestCluster#client} logs in as the administrator {@code admin}. */
    public TestClusterConfig withSecurity() {
        return new TestClusterConfig(nodes, http, true, settings, zones);
    }

    /** Gives each node its {@code node.zone}, beginning with node 1. */
    public TestClusterConfig withZones(String... names) {
        if (names.length != nodes) {
            throw new IllegalArgumentException(
                    "give one zone for each of the " + nodes + " nodes, not " + names.length);
        }
        return new TestClusterConfig(nodes, http, secure, settings, List.of(names));
    }

    /**
     * Sets a key of the server's configuration on all nodes. The start of the cluster checks key and value.
     *
     * <p>Environment variables have no effect on the nodes. These defaults differ from a server's:
     * {@code log.zero_ahead_bytes}, {@code disk.low_free_bytes} and {@code disk.critical_free_bytes} are 0,
     * {@code limits.max_tail_bytes} is 16MiB, and {@code disk.stall_timeout_ms} is 10s.
     */
    public TestClusterConfig withSetting(String key, String value) {
        if (SET_BY_THE_KIT.contains(key.strip())) {
            throw new IllegalArgumentException(key
                    + " cannot be set: the test kit chooses names, directories and ports. TestNode has the addresses");
        }
        Map<String, String> changed = new HashMap<>(settings);
        changed.put(key.strip(), value);
        return new TestClusterConfig(nodes, http, secure, changed, zones);
    }
}
