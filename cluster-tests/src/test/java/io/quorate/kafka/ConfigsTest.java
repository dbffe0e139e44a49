/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.ConfigsTest.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("Kafka's configurations")
class ConfigsTest {
    private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        admin = Admin.create(Map.of("bootstrap.servers", cluster.node(1).kafkaAddress()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    static TestNode follower(TestCluster of) {
        return of.node(of.registryLeader().id() % 3 + 1);
    }

    /** Returns the message. */
    static String assertRefused(Errors expected, KafkaFuture<?> result) {
        Throwable cause = assertThrows(ExecutionException.class, result::get).getCause();
        assertEquals(expected, Errors.forException(cause), cause::toString);
        return cause.getMessage();
    }

    static AlterConfigOp op(OpType type, String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), type);
    }

    private static ConfigResource newTopic(String name) {
        cluster.createTopic(name, 1);
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    private static ConfigResource node(int id) {
        return new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(id));
    }

    private static KafkaFuture<Void> alter(ConfigResource resource, AlterConfigOp... ops) {
        return admin.incrementalAlterConfigs(Map.of(resource, List.of(ops))).all();
    }

    private static KafkaFuture<Void> validate(ConfigResource resource, AlterConfigOp... ops) {
        return admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(ops)), new AlterConfigsOptions().validateOnly(true))
                .all();
    }

    private static Config describe(ConfigResource resource) throws Exception {
        DescribeConfigsOptions all =
                new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true);
        return admin.describeConfigs(List.of(resource), all).all().get().get(resource);
    }

    private static Map<String, String> setOn(ConfigResource resource) throws Exception {
        return describe(resource).entries().stream()
                .filter(entry -> !entry.isDefault())
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    @Test
    @DisplayName(
            "of a topic read back as written, with source, synonyms, type and documentation, also in Quorate's client")
    void readBack() throws Exception {
        ConfigResource topic = newTopic("written");
        Map<String, String> written = Map.of(
                "cleanup.policy",
                "compact,delete",
                "retention.ms",
                "-1",
                "retention.bytes",
                "1024",
                "max.message.bytes",
                "2000",
                "segment.bytes",
                "52428800");

        alter(
                        topic,
                        written.entrySet().stream()
                                .map(entry -> op(OpType.SET, entry.getKey(), entry.getValue()))
                                .toArray(AlterConfigOp[]::new))
                .get();

        assertEquals(written, setOn(topic));
        ConfigEntry segment = describe(topic).get("segment.bytes");
        assertEquals(ConfigEntry.ConfigType.INT, segment.type());
        assertTrue(segment.documentation().startsWith("In a compacted or tiered topic: "));
        assertEquals(
                List.of("DYNAMIC_TOPIC_CONFIG 52428800", "DEFAULT_CONFIG 1073741824"),
                segment.synonyms().stream()
                        .map(synonym -> synonym.source() + " " + synonym.value())
                        .toList());
        Await.until(
                "Quorate's client sees the limit",
                Duration.ofSeconds(5),
                () -> cluster.client().admin().describeTopic("written").maxBatchBytes() == 2000);
    }

    @Test
    @DisplayName("that are lists can be appended to and subtracted from, also until they are empty")
    void lists() throws Exception {
        ConfigResource topic = newTopic("lists");

        alter(topic, op(OpType.APPEND, "cleanup.policy", "compact")).get();
        assertEquals(Map.of("cleanup.policy", "delete,compact"), setOn(topic));
        alter(topic, op(OpType.SUBTRACT, "cleanup.policy", "delete")).get();
        alter(topic, op(OpType.SUBTRACT, "cleanup.policy", "compact")).get();
        assertEquals(Map.of("cleanup.policy", ""), setOn(topic));
        alter(topic, op(OpType.APPEND, "cleanup.policy", "compact")).get();
        assertRefused(Errors.INVALID_CONFIG, alter(topic, op(OpType.APPEND, "retention.ms", "1")));
        assertEquals(Map.of("cleanup.policy", "compact"), setOn(topic));
        alter(topic, op(OpType.DELETE, "cleanup.policy", null)).get();
        assertEquals(Map.of(), setOn(topic));
    }

    private static String compactionOf(String topic) {
        return cluster.client().admin().describeTopic(topic).settings().getOrDefault("compaction", "off");
    }

    private static ConfigResource createCompact(String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(Map.of("cleanup.policy", "compact"))))
                .all()
                .get();
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    @Test
    @DisplayName(
            "switch compaction on with the policy compact while log.cleaner.enable is true, and never show or reset it")
    void compaction() throws Exception {
        AlterConfigOp compact = op(OpType.SET, "cleanup.policy", "compact");
        ConfigResource created = createCompact("created");
        alter(newTopic("altered"), compact).get();
        alter(CLUSTER, op(OpType.SET, "log.cleaner.enable", "false")).get();
        ConfigResource uncleaned = createCompact("uncleaned");
        alter(CLUSTER, op(OpType.DELETE, "log.cleaner.enable", null)).get();

        alter(uncleaned, compact).get();
        alter(created, op(OpType.DELETE, "cleanup.policy", null)).get();

        assertEquals(
                List.of("on", "on", "off"),
                List.of(compactionOf("created"), compactionOf("altered"), compactionOf("uncleaned")));
        assertEquals(Map.of(), setOn(created));
        assertRefused(Errors.INVALID_CONFIG, alter(uncleaned, op(OpType.SET, "compaction", "on")));
        assertTrue(describe(uncleaned).get("cleanup.policy").documentation().endsWith("compaction is off."));
    }

    @Test
    @DisplayName("stay as they are if one of a change is refused, or the change is only validated")
    void unchanged() throws Exception {
        ConfigResource topic = newTopic("unchanged");
        AlterConfigOp good = op(OpType.SET, "retention.ms", "5");
        AlterConfigOp huge = op(OpType.SET, "max.message.bytes", "10000000000");

        validate(topic, good).get();
        validate(CLUSTER, op(OpType.SET, "num.partitions", "2")).get();
        assertRefused(Errors.INVALID_CONFIG, validate(topic, huge));
        assertTrue(
                assertRefused(Errors.INVALID_CONFIG, alter(topic, good, huge)).contains("out of range"));
        assertTrue(assertRefused(Errors.INVALID_CONFIG, alter(topic, good, op(OpType.SET, "colour", "red")))
                .contains("colour"));
        assertRefused(Errors.INVALID_REQUEST, alter(topic, good, op(OpType.DELETE, "retention.ms", null)));
        alter(topic, op(OpType.DELETE, "colour", null)).get();

        assertEquals(Map.of(), setOn(topic));
        assertEquals(Map.of(), setOn(CLUSTER));
    }

    @Test
    @DisplayName("do not exist for unknown and internal topics, or for other types of resources")
    void unknown() {
        for (String name : List.of("none", "@groups", "no/name")) {
            ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
            Errors error = name.equals("none") ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_TOPIC_EXCEPTION;
            assertRefused(error, admin.describeConfigs(List.of(topic)).all());
            assertRefused(error, alter(topic, op(OpType.SET, "segment.ms", "1")));
        }
        assertRefused(
                Errors.INVALID_CONFIG,
                alter(new ConfigResource(ConfigResource.Type.GROUP, "g"), op(OpType.SET, "a", "1")));
    }

    @Test
    @DisplayName("of the default broker reach every node, and all others of brokers are refused by name")
    void brokers() throws Exception {
        alter(CLUSTER, op(OpType.SET, "num.partitions", "4")).get();

        assertEquals(Map.of("num.partitions", "4"), setOn(CLUSTER));
        for (int id = 1; id <= 3; id++) {
            Config config = describe(node(id));
            assertEquals(
                    ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
                    config.get("num.partitions").source());
            assertEquals("3", config.get("default.replication.factor").value());
            assertEquals(String.valueOf(id), config.get("broker.id").value());
            assertTrue(config.get("delete.topic.enable").isReadOnly());
        }
        assertTrue(assertRefused(Errors.INVALID_CONFIG, alter(CLUSTER, op(OpType.SET, "log.segment.bytes", "1")))
                .contains("log.segment.bytes"));
        assertTrue(assertRefused(Errors.INVALID_CONFIG, alter(node(2), op(OpType.SET, "num.partitions", "1")))
                .contains("default broker"));
        assertRefused(Errors.INVALID_CONFIG, alter(CLUSTER, op(OpType.SET, "default.replication.factor", "5")));
        alter(node(2), op(OpType.DELETE, "leader.replication.throttled.rate", null))
                .get();
        alter(CLUSTER, op(OpType.DELETE, "num.partitions", null)).get();
        assertEquals("1", describe(node(1)).get("num.partitions").value());
    }

    @Test
    @DisplayName("are listed by resource in every version")
    void listed() throws Exception {
        ConfigResource topic = newTopic("listed");

        assertTrue(admin.listConfigResources().all().get().containsAll(List.of(topic, node(3))));
        assertEquals(
                3,
                admin.listConfigResources(Set.of(ConfigResource.Type.BROKER), new ListConfigResourcesOptions())
                        .all()
                        .get()
                        .size());
        try (RawClient client = new RawClient(follower(cluster).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.LIST_CONFIG_RESOURCES)) {
                var response = client.call(
                        new ListConfigResourcesRequestData(), version, ListConfigResourcesResponseData.class);
                assertEquals(0, response.errorCode());
                assertEquals(version == 0, response.configResources().isEmpty());
            }
        }
    }

    @Test
    @DisplayName("are replaced, edited and described in every version by a node that does not lead the registry")
    void everyVersion() throws Exception {
        ConfigResource topic = newTopic("versions");
        byte type = ConfigResource.Type.TOPIC.id();
        try (RawClient client = new RawClient(follower(cluster).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.ALTER_CONFIGS)) {
                alter(topic, op(OpType.SET, "retention.ms", "5")).get();
                var resource = new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(type)
                        .setResourceName("versions");
                resource.configs()
                        .add(new AlterConfigsRequestData.AlterableConfig()
                                .setName("flush.ms")
                                .setValue("" + version));
                AlterConfigsRequestData request = new AlterConfigsRequestData();
                request.resources().add(resource);

                assertNull(client.call(request, version, AlterConfigsResponseData.class)
                        .responses()
                        .get(0)
                        .errorMessage());
                assertEquals(Map.of("flush.ms", "" + version), setOn(topic));
            }
            for (int version : client.versionsOf(ApiMessageType.INCREMENTAL_ALTER_CONFIGS)) {
                var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(type)
                        .setResourceName("versions");
                resource.configs()
                        .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                                .setName("retention.ms")
                                .setValue("7" + version));
                IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
                request.resources().add(resource);

                assertNull(client.call(request, version, IncrementalAlterConfigsResponseData.class)
                        .responses()
                        .get(0)
                        .errorMessage());
                assertEquals(Map.of("flush.ms", "2", "retention.ms", "7" + version), setOn(topic));
            }
            for (int version : client.versionsOf(ApiMessageType.DESCRIBE_CONFIGS)) {
                var resource = new DescribeConfigsRequestData.DescribeConfigsResource()
                        .setResourceType(type)
                        .setResourceName("versions")
                        .setConfigurationKeys(List.of("retention.ms", "colour"));
                DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                        .setResources(List.of(resource, resource))
                        .setIncludeSynonyms(true)
                        .setIncludeDocumentation(version >= 3);

                assertEquals(
                        List.of("71"),
                        client.call(request, version, DescribeConfigsResponseData.class).results().stream()
                                .flatMap(result -> result.configs().stream())
                                .map(config -> config.value())
                                .toList());
            }
        }
    }
}
