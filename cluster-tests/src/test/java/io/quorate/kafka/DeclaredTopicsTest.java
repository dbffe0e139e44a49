/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.security.NamespaceAdmin;
import io.quorate.client.security.NamespaceChange;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The cluster has a default retention, which no tool has declared. */
@Tag("kafka")
@Timeout(120)
@DisplayName("A topic that a tool declares through Kafka's protocol")
class DeclaredTopicsTest {
    private static final String WEEK = "604800000";
    private static final String THROTTLED =
            IntStream.range(0, 3_000).mapToObj(n -> n / 3 + ":" + (n % 3 + 1)).collect(Collectors.joining(","));
    private static final Map<String, List<String>> VALUES = new TreeMap<>(Map.of(
            "retention.ms", List.of("-1", "0", "1", WEEK, "9223372036854775807"),
            "retention.bytes", List.of("-2", "-1", "0", "1", "1073741824"),
            "max.message.bytes", List.of("0", "1", "1048588", "10485760", "2147483647"),
            "cleanup.policy", List.of("", "delete", "compact", "delete,compact", "compact,delete"),
            "leader.replication.throttled.replicas", List.of("", "*", THROTTLED),
            "min.insync.replicas", List.of("1", "2"),
            "min.cleanable.dirty.ratio", List.of("0.01", "0.5"),
            "remote.storage.enable", List.of("false", "true")));

    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(4).withHttp());
        admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaAddress()));
        alter(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(op(OpType.SET, "log.retention.ms", WEEK)));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    @DisplayName("reads back with its number of replicas and just its own settings, however a tool has set them")
    void nothingToDo() throws Exception {
        for (int seed = 0; seed < 15; seed++) {
            Random random = new Random(seed);
            String topic = "declared-" + seed;
            short replicas = (short) (1 + seed % 3);
            Map<String, String> first = draw(random);
            List<NewTopic> declared = List.of(new NewTopic(topic, 1, replicas).configs(first));
            for (boolean validateOnly : List.of(true, false)) {
                CreateTopicsResult answer =
                        admin.createTopics(declared, new CreateTopicsOptions().validateOnly(validateOnly));
                assertEquals(first, own(answer.config(topic).get()), topic);
                assertEquals(replicas, answer.replicationFactor(topic).get(), topic);
            }
            assertEquals(first, own(configOf(topic)), topic);
            assertEquals(replicas, replicasOf(topic).get(0).size(), topic);

            Map<String, String> second = draw(random);
            replaceAll(topic, second);
            assertEquals(second, own(configOf(topic)), topic);

            Map<String, String> third = draw(random);
            editInto(topic, third);
            assertEquals(third, own(configOf(topic)), topic);
        }
    }

    @Test
    @DisplayName("shows an inherited retention as the cluster's, and keeps it when a tool replaces its settings")
    void inherited() throws Exception {
        create(new NewTopic("inherits", 1, (short) 1));

        replaceAll("inherits", Map.of("segment.ms", "1000"));

        ConfigEntry retention = configOf("inherits").get("retention.ms");
        assertEquals(WEEK, retention.value());
        assertEquals(ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, retention.source());
    }

    @Test
    @DisplayName("keeps everything once a tool has removed its own retention, although the cluster has a default")
    void ownRetentionRemoved() throws Exception {
        create(new NewTopic("replaced", 1, (short) 1).configs(Map.of("retention.ms", "-1")));
        create(new NewTopic("edited", 1, (short) 1));
        editInto("edited", Map.of("retention.ms", "31536000000"));

        replaceAll("replaced", Map.of());
        editInto("edited", Map.of());

        assertEquals("-1", configOf("replaced").get("retention.ms").value());
        assertEquals("-1", configOf("edited").get("retention.ms").value());
    }

    @Test
    @DisplayName(
            "in a namespace takes its defaults, keeps them when a tool replaces its settings, and is refused beyond its limit")
    void namespace() throws Exception {
        cluster.client()
                .namespaces()
                .create(
                        "shop.",
                        NamespaceChange.NONE
                                .withLimit(NamespaceAdmin.Limit.REPLICAS, 5)
                                .withDefaultPartitions(2)
                                .withDefaultReplicationFactor(1)
                                .withDefaultSetting("retention.ms", "1h")
                                .withDefaultSetting("segment.ms", "1m"));

        create(new NewTopic("shop.orders", Optional.empty(), Optional.empty()).configs(Map.of("segment.ms", "5000")));
        replaceAll("shop.orders", Map.of());
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.kafkaAddress()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            assertEquals(2, producer.partitionsFor("shop.asked-for").size());
        }

        assertEquals(
                List.of(1, 1),
                replicasOf("shop.orders").stream().map(List::size).toList());
        assertEquals(Map.of("segment.ms", "60000"), own(configOf("shop.orders")));
        assertEquals("3600000", configOf("shop.orders").get("retention.ms").value());
        List<NewTopic> more = List.of(new NewTopic("shop.more", 2, (short) 1));
        for (KafkaFuture<Void> refused : List.of(
                admin.createTopics(more).all(),
                admin.createTopics(more, new CreateTopicsOptions().validateOnly(true))
                        .all(),
                admin.createPartitions(Map.of("shop.orders", NewPartitions.increaseTo(4)))
                        .all())) {
            Throwable cause =
                    assertThrows(ExecutionException.class, refused::get).getCause();
            assertInstanceOf(PolicyViolationException.class, cause);
            assertTrue(cause.getMessage().contains("6 replicas, the limit is 5"), cause.getMessage());
        }
    }

    @Test
    @DisplayName("gets the nodes that are assigned to its first and to later partitions")
    void assigned() throws Exception {
        create(new NewTopic("assigned", Map.of(1, List.of(1, 4, 2), 0, List.of(4, 3, 2))));
        admin.createPartitions(Map.of("assigned", NewPartitions.increaseTo(3, List.of(List.of(3, 1, 4)))))
                .all()
                .get();

        assertEquals(List.of(List.of(4, 3, 2), List.of(1, 4, 2), List.of(3, 1, 4)), replicasOf("assigned"));
        for (List<List<Integer>> wrong : List.of(
                List.of(List.of(1, 2)),
                List.of(List.of(1, 2, 2)),
                List.of(List.of(1, 2, 5)),
                List.of(List.of(1, 2, -1)),
                List.of(List.of(1, 2, 3), List.of(1, 2, 3)))) {
            assertNoAssignment(admin.createPartitions(Map.of("assigned", NewPartitions.increaseTo(4, wrong)))
                    .all());
        }
        for (Map<Integer, List<Integer>> wrong : List.<Map<Integer, List<Integer>>>of(
                Map.of(1, List.of(1)), Map.of(0, List.of()), Map.of(0, List.of(1), 1, List.of(1, 2)))) {
            assertNoAssignment(
                    admin.createTopics(List.of(new NewTopic("wrong", wrong))).all());
        }
    }

    @Test
    @DisplayName("with two replicas has three, and metadata, log directories and reassignments show the same two")
    void twoReplicas() throws Exception {
        create(new NewTopic("two", Map.of(0, List.of(2, 1))));
        List<Integer> real = realReplicasOf("two");
        int unseen = real.get(2);
        int spare = 7 - unseen;
        awaitListed("two", List.of(2, 1));

        assertNoAssignment(reassign("two", real));
        reassign("two", List.of(spare, 2)).get();

        awaitListed("two", List.of(spare, 2));
        assertEquals(List.of(spare, 2, unseen), realReplicasOf("two"));
    }

    @Test
    @DisplayName("with a limit above that of the nodes takes 10 MiB, which all protocols read, and refuses 16 MiB")
    void large() throws Exception {
        create(new NewTopic("large", 1, (short) 3).configs(Map.of("max.message.bytes", "104857600")));
        create(new NewTopic("ordinary", 1, (short) 1));
        byte[] value = new byte[10 << 20];
        new Random(1).nextBytes(value);
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.kafkaAddress(), "max.request.size", 20 << 20),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>("large", value)).get();

            Map.of("large", 16 << 20, "ordinary", 4 << 20).forEach((topic, bytes) -> {
                Throwable refusal = assertThrows(
                                ExecutionException.class,
                                producer.send(new ProducerRecord<>(topic, new byte[bytes]))::get)
                        .getCause();
                assertInstanceOf(RecordTooLargeException.class, refusal);
                assertTrue(refusal.getMessage().contains("send smaller batches"), refusal::toString);
            });
        }
        TestNode leader = cluster.leader("large", 0);
        leader.kill();
        try {
            assertArrayEquals(value, firstValueOf("large"));
            // HTTP reads through gRPC.
            HttpRequest read = HttpRequest.newBuilder(
                            cluster.leader("large", 0).httpUri().resolve("/v1/topics/large/records"))
                    .build();
            String body = HttpClient.newHttpClient()
                    .send(read, HttpResponse.BodyHandlers.ofString())
                    .body();
            assertTrue(
                    body.contains(Base64.getEncoder().encodeToString(value)),
                    () -> body.substring(0, Math.min(300, body.length())));
        } finally {
            cluster.restore();
        }
    }

    private static byte[] firstValueOf(String topic) {
        try (var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", cluster.kafkaAddress(), "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return consumer.poll(Duration.ofMinutes(1)).iterator().next().value();
        }
    }

    private static Map<String, String> draw(Random random) {
        Map<String, String> settings = new TreeMap<>();
        VALUES.forEach((name, values) -> {
            if (random.nextInt(3) > 0) {
                settings.put(name, values.get(random.nextInt(values.size())));
            }
        });
        return settings;
    }

    /** Terraform's provider takes a setting from any other source for the topic's own, and Strimzi fewer. */
    private static Map<String, String> own(Config config) {
        Set<ConfigSource> defaults = Set.of(
                ConfigSource.DEFAULT_CONFIG,
                ConfigSource.STATIC_BROKER_CONFIG,
                ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);
        return config.entries().stream()
                .filter(entry -> !defaults.contains(entry.source()))
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    /** As Terraform's provider does. Java's client no longer has this request. */
    private static void replaceAll(String topic, Map<String, String> settings) {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName(topic);
        settings.forEach((name, value) -> resource.configs()
                .add(new AlterConfigsRequestData.AlterableConfig().setName(name).setValue(value)));
        AlterConfigsRequestData request = new AlterConfigsRequestData();
        request.resources().add(resource);
        try (RawClient client = new RawClient(cluster.node(1).kafkaAddress())) {
            AlterConfigsResponseData response = client.call(request, 1, AlterConfigsResponseData.class);
            assertEquals(0, response.responses().get(0).errorCode(), response::toString);
        }
    }

    /** As Strimzi does. Spring sends the same without the deletions. */
    private static void editInto(String topic, Map<String, String> settings) throws Exception {
        Config now = configOf(topic);
        List<AlterConfigOp> edits = new ArrayList<>();
        settings.forEach((name, value) -> {
            if (!value.equals(own(now).get(name))) {
                edits.add(op(OpType.SET, name, value));
            }
        });
        own(now).keySet().stream()
                .filter(name -> !settings.containsKey(name))
                .forEach(name -> edits.add(op(OpType.DELETE, name, "")));
        alter(new ConfigResource(ConfigResource.Type.TOPIC, topic), edits);
    }

    private static AlterConfigOp op(OpType type, String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), type);
    }

    private static void alter(ConfigResource resource, List<AlterConfigOp> edits) throws Exception {
        admin.incrementalAlterConfigs(Map.of(resource, edits)).all().get();
    }

    private static void create(NewTopic topic) throws Exception {
        admin.createTopics(List.of(topic)).all().get();
    }

    private static Config configOf(String topic) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return admin.describeConfigs(List.of(resource)).all().get().get(resource);
    }

    private static List<TopicPartitionInfo> partitionsOf(String topic) {
        return admin.describeTopics(List.of(topic))
                .allTopicNames()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(topic)
                .partitions();
    }

    private static List<List<Integer>> replicasOf(String topic) {
        return partitionsOf(topic).stream()
                .map(partition -> ids(partition.replicas()))
                .toList();
    }

    private static List<Integer> ids(List<Node> nodes) {
        return nodes.stream().map(Node::id).toList();
    }

    private static List<Integer> realReplicasOf(String topic) {
        return cluster.client().admin().describeTopic(topic).partitions().get(0).replicas();
    }

    private static void awaitListed(String topic, List<Integer> nodes) {
        Await.until("the replicas " + nodes, Duration.ofMinutes(1), () -> {
            TopicPartitionInfo partition = partitionsOf(topic).get(0);
            return ids(partition.replicas()).equals(nodes)
                    && ids(partition.isr()).equals(nodes)
                    && nodesWithLogOf(topic).equals(Set.copyOf(nodes));
        });
    }

    private static Set<Integer> nodesWithLogOf(String topic) {
        Set<Integer> nodes = new TreeSet<>();
        admin.describeLogDirs(List.of(1, 2, 3, 4))
                .allDescriptions()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .forEach((node, directories) -> directories.values().stream()
                        .filter(directory -> directory.replicaInfos().containsKey(new TopicPartition(topic, 0)))
                        .forEach(directory -> nodes.add(node)));
        return nodes;
    }

    private static KafkaFuture<Void> reassign(String topic, List<Integer> nodes) {
        return admin.alterPartitionReassignments(
                        Map.of(new TopicPartition(topic, 0), Optional.of(new NewPartitionReassignment(nodes))))
                .all();
    }

    private static void assertNoAssignment(KafkaFuture<?> outcome) {
        assertInstanceOf(
                InvalidReplicaAssignmentException.class,
                assertThrows(ExecutionException.class, outcome::get).getCause());
    }
}
