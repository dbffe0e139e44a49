/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.kafka.admin.ConfigValue.Layer;
import io.quorate.kafka.admin.ConfigValue.Source;
import io.quorate.node.api.ClusterSettings;
import io.quorate.node.api.KafkaListener;
import io.quorate.node.api.SettingType;
import io.quorate.node.api.TransactionSettings;
import io.quorate.node.cluster.setup.NodeSettings;
import io.quorate.node.door.login.Origin;
import io.quorate.node.protocol.port.Protocol;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The broker configurations that consoles and Kafka's applications read, with the values that hold in Quorate. */
final class NodeConfigs {
    /** The broker configurations from which a topic gets its defaults, and their names on a topic. */
    private static final List<Map.Entry<String, String>> TOPIC_DEFAULTS = List.of(
            Map.entry("compression.type", "compression.type"),
            Map.entry("log.cleanup.policy", "cleanup.policy"),
            Map.entry("log.message.timestamp.type", "message.timestamp.type"),
            Map.entry("message.max.bytes", "max.message.bytes"),
            Map.entry("min.insync.replicas", "min.insync.replicas"),
            Map.entry("unclean.leader.election.enable", "unclean.leader.election.enable"));

    private NodeConfigs() {}

    /** Like Kafka, the default broker lists only the settings that were set. */
    static List<ConfigValue> ofCluster(ClusterSettings cluster) {
        return changeable(cluster)
                .filter(config -> config.source() == Source.CLUSTER)
                .toList();
    }

    static List<ConfigValue> ofNode(ClusterSettings cluster, Protocol.Host host, Origin client) {
        NodeSettings node = host.settings();
        Layer id = new Layer(String.valueOf(node.nodeId().value()), Source.NODE_CONFIGURATION);
        Layer yes = new Layer("true", Source.DEFAULT);
        Stream<ConfigValue> own = Stream.of(
                fixed("broker.id", id, SettingType.Kind.INT, "The node's `node.id`."),
                fixed("node.id", id, SettingType.Kind.INT, "The node's `node.id`."),
                fixed(
                        "broker.rack",
                        node.zone().isEmpty()
                                ? new Layer(null, Source.DEFAULT)
                                : new Layer(node.zone(), Source.NODE_CONFIGURATION),
                        SettingType.Kind.STRING,
                        "The node's `node.zone`."),
                fixed(
                        "transaction.max.timeout.ms",
                        new Layer(String.valueOf(TransactionSettings.MAX_TIMEOUT_MILLIS), Source.DEFAULT),
                        SettingType.Kind.INT,
                        "The longest time-out that a transaction may ask for."),
                fixed(
                        "log.dirs",
                        new Layer(LogDirs.pathOf(host), Source.NODE_CONFIGURATION),
                        SettingType.Kind.LIST,
                        "The node's data directory."),
                fixed(
                        "auto.leader.rebalance.enable",
                        yes,
                        SettingType.Kind.BOOLEAN,
                        "A preferred leader always gets its partitions back."),
                fixed(
                        "delete.topic.enable",
                        yes,
                        SettingType.Kind.BOOLEAN,
                        "A user with the right `delete` can always delete a topic."),
                fixed(
                        "inter.broker.protocol.version",
                        new Layer("4.4", Source.DEFAULT),
                        SettingType.Kind.STRING,
                        "The release of Kafka whose messages the node knows. Consoles choose their functions by it."));
        Stream<ConfigValue> defaults = TOPIC_DEFAULTS.stream()
                .map(names -> fixed(
                        names.getKey(),
                        TopicConfigs.fallbackOf(names.getValue(), cluster.replicationFactor(), node.maxBatchBytes()),
                        TopicConfigs.row(names.getValue()).type().kind(),
                        "The default of a topic's `" + names.getValue() + "`."));
        return Stream.of(changeable(cluster), own, ofListener(client), defaults)
                .flatMap(Function.identity())
                .toList();
    }

    /** The default listener has no fixed protocol, so it shows the one that this client speaks. */
    private static Stream<ConfigValue> ofListener(Origin client) {
        KafkaListener listener = client.listener();
        KafkaListener.Protocol protocol = listener.protocol();
        if (listener.isDefault()) {
            KafkaListener.Protocol overTls =
                    client.certificate().isPresent() ? KafkaListener.Protocol.SSL : KafkaListener.Protocol.SASL_SSL;
            protocol = client.encrypted() ? overTls : KafkaListener.Protocol.PLAINTEXT;
        }
        String name = listener.name().toUpperCase(Locale.ROOT);
        return Stream.of(
                fixed(
                        "advertised.listeners",
                        new Layer(name + "://" + listener.address(), Source.NODE_CONFIGURATION),
                        SettingType.Kind.LIST,
                        "The listener through which this client has come. It learns of no other."),
                fixed(
                        "listener.security.protocol.map",
                        new Layer(name + ":" + protocol, Source.NODE_CONFIGURATION),
                        SettingType.Kind.STRING,
                        "The protocol of that listener."));
    }

    private static Stream<ConfigValue> changeable(ClusterSettings cluster) {
        return ClusterSettings.ALL.stream().map(row -> {
            Layer fallback = new Layer(cluster.defaultOf(row), Source.DEFAULT);
            List<Layer> layers = cluster.given().containsKey(row.name())
                    ? List.of(new Layer(cluster.text(row), Source.CLUSTER), fallback)
                    : List.of(fallback);
            return new ConfigValue(row.name(), layers, row.type().kind(), false, row.description());
        });
    }

    private static ConfigValue fixed(String name, Layer value, SettingType.Kind kind, String documentation) {
        return new ConfigValue(name, List.of(value), kind, true, documentation);
    }
}
