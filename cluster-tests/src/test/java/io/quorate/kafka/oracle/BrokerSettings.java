/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.message.ApiMessageType.INCREMENTAL_ALTER_CONFIGS;
import static org.apache.kafka.common.message.ApiMessageType.LIST_CONFIG_RESOURCES;

import io.quorate.kafka.oracle.Configs.Edit;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;

/** Reads and changes the settings of everything but topics, and looks at what a new topic gets from them. */
final class BrokerSettings implements Story {
    private static final Configs CLUSTER = new Configs(Configs.BROKER, "");
    private static final Configs NODE = new Configs(Configs.BROKER, "1");

    /** Other brokers, a logger, client metrics, a group, and types that do not exist. */
    private static final List<Configs> OTHERS = List.of(
            new Configs(Configs.BROKER, "2"),
            new Configs(Configs.BROKER, "x"),
            new Configs(8, "1"),
            new Configs(16, "metrics"),
            new Configs(32, "billing"),
            new Configs(0, "x"),
            new Configs(3, "x"));

    private static final List<Edit> EDITS = List.of(
            new Edit("log.retention.ms", Configs.SET, "3600000"),
            new Edit("log.retention.ms", Configs.SET, "-1"),
            new Edit("log.retention.ms", Configs.SET, "soon"),
            new Edit("log.retention.ms", Configs.DELETE, null),
            new Edit("log.retention.bytes", Configs.SET, "1073741824"),
            new Edit("num.partitions", Configs.SET, "2"),
            new Edit("num.partitions", Configs.SET, "0"),
            new Edit("auto.create.topics.enable", Configs.SET, "false"),
            new Edit("log.segment.bytes", Configs.SET, "2000000"),
            new Edit("leader.replication.throttled.rate", Configs.DELETE, null),
            new Edit("node.id", Configs.SET, "2"));

    private static final String SHOWN = "the settings that a broker shows";
    private static final String CHANGED = "settings of brokers and loggers";

    /** Quorate must show these. */
    private static final Set<String> READ_BY_TOOLS = Set.of(
            "advertised.listeners",
            "auto.create.topics.enable",
            "broker.id",
            "broker.rack",
            "default.replication.factor",
            "delete.topic.enable",
            "log.dirs",
            "log.retention.bytes",
            "log.retention.ms",
            "message.max.bytes",
            "min.insync.replicas",
            "num.partitions",
            "offsets.retention.minutes",
            "transaction.max.timeout.ms");

    private static final Set<String> OF_INSTALLATION =
            Set.of("advertised.listeners", "listener.security.protocol.map", "log.dirs");

    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        trial.shuffle(
                () -> list(trial, client),
                () -> describe(trial, client, NODE),
                () -> describe(trial, client, trial.oneOf(OTHERS)));
        Configs target = trial.oneIn(5) ? NODE : CLUSTER;
        Edit edit = trial.oneOf(EDITS);
        trial.undoWith(target.edit(List.of(new Edit(edit.name(), Configs.DELETE, null))));
        client.ask(
                trial.version(INCREMENTAL_ALTER_CONFIGS),
                target.edit(List.of(edit)).setValidateOnly(trial.oneIn(5)),
                IncrementalAlterConfigsResponseData.class);
        describe(trial, client, CLUSTER);
        client.ask(4, NODE.describe(List.of(edit.name())), DescribeConfigsResponseData.class);
        Names.create(client, "orders", -1);
        client.ask(4, new Configs(Configs.TOPIC, "orders").describe(null), DescribeConfigsResponseData.class);
    }

    private static void describe(Trial trial, Twin client, Configs resource) {
        client.ask(trial.version(DESCRIBE_CONFIGS), resource.describe(null), DescribeConfigsResponseData.class);
    }

    private static void list(Trial trial, Twin client) {
        int version = trial.version(LIST_CONFIG_RESOURCES);
        List<Byte> types = version == 0
                ? List.of()
                : trial.some(() -> trial.oneOf(2, 2, 4, 4, 8, 16, 32, 0, 3).byteValue());
        client.ask(
                version,
                new ListConfigResourcesRequestData().setResourceTypes(types),
                ListConfigResourcesResponseData.class);
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        SHOWN,
                        d -> isOf(NODE, d)
                                && d.field().equals("results.configs")
                                && d.quorate().equals(Difference.ABSENT)
                                && !READ_BY_TOOLS.contains(d.key())),
                Accepted.answer(
                        SHOWN,
                        d -> isOf(NODE, d)
                                && d.key().equals("inter.broker.protocol.version")
                                && d.kafka().equals(Difference.ABSENT)),
                Accepted.answer(
                        SHOWN,
                        d -> isOf(NODE, d)
                                && d.field().matches(".*\\.(value|configSource)")
                                && OF_INSTALLATION.contains(d.key())),
                Accepted.answer(
                        "default retention",
                        d -> isOf(NODE, d) && d.key().equals("log.retention.ms") && d.is("null", -1)),
                Accepted.answer(
                        "default retention",
                        d -> d.at("DescribeConfigs results.configs.configSource")
                                && d.key().equals("retention.ms")
                                && d.is(3, 5)
                                && d.earlier().toString().contains("value='-1'")),
                Accepted.answer(
                        CHANGED,
                        d -> d.isErrorOf("IncrementalAlterConfigs")
                                && d.key().startsWith("4 ")
                                && d.is("INVALID_REQUEST", "INVALID_CONFIG")),
                Accepted.answer("offsets expire", d -> d.key().equals("offsets.retention.minutes") && d.is(10_080, -1)),
                Accepted.answer(
                        "a transaction's timeout",
                        d -> d.key().equals("transaction.max.timeout.ms") && d.is(900_000, 86_400_000)),
                // Kafka gives its cluster this setting when it is formatted.
                Accepted.answer(
                        SHOWN,
                        d -> isOf(CLUSTER, d)
                                && d.key().equals("min.insync.replicas")
                                && d.quorate().equals(Difference.ABSENT)),
                Accepted.answer(
                        CHANGED,
                        d -> d.keys().size() == 2
                                && d.keys().get(0).startsWith("4 ")
                                && d.field().endsWith(".readOnly")),
                Accepted.answer(
                        CHANGED,
                        d -> d.at("DescribeConfigs results.errorCode")
                                && d.key().matches("(8|16) .*")
                                && d.is("NONE", "INVALID_REQUEST")),
                Accepted.answer(
                        CHANGED,
                        d -> d.at("ListConfigResources configResources")
                                && d.key().matches("8 .*")
                                && d.quorate().equals(Difference.ABSENT)),
                Accepted.effect(
                        CHANGED,
                        d -> d.isErrorOf("IncrementalAlterConfigs")
                                && d.key().startsWith("4 ")
                                && d.is("NONE", "INVALID_CONFIG")
                                && d.message().contains("cannot be changed")),
                Accepted.effect(
                        CHANGED,
                        d -> isOf(CLUSTER, d)
                                && d.is("INVALID_REQUEST", "NONE")
                                && d.request().toString().matches(".*'(num.partitions|auto.create.topics.enable)'.*")));
    }

    private static boolean isOf(Configs resource, Difference d) {
        return d.keys().indexOf(resource.type() + " " + resource.name()) == 0;
    }
}
