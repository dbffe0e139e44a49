/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.ConfigsTest.assertRefused;
import static io.quorate.kafka.ConfigsTest.op;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.TopicOptions;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A Kafka client that administers topics in a closed cluster")
class ConfigRightsTest {
    private static final Map<String, String> NOT_COMPACTED_YET =
            Map.of("cleanup.policy", "compact", "compaction", "off");

    private static SecuredKafka kafka;

    @BeforeAll
    static void start() {
        kafka = new SecuredKafka(1);
    }

    @AfterAll
    static void stop() {
        kafka.close();
    }

    private static KafkaFuture<Void> alter(Admin admin, String topic, boolean validateOnly, AlterConfigOp... ops) {
        return admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(ops)),
                        new AlterConfigsOptions().validateOnly(validateOnly))
                .all();
    }

    @Test
    @DisplayName("needs the right to delete for each way from compact to delete, and only its real changes are audited")
    void startsDeleting() throws Exception {
        kafka.cluster.client().admin().createTopic("state", 1, 1, TopicOptions.NONE.withSettings(NOT_COMPACTED_YET));
        kafka.security.createUser(NewUser.named("tuner"));
        kafka.security.addRules(List.of(Rule.allow("tuner", Operation.ALTER_CONFIGS, Resource.topic("state"))));

        try (Admin tuner = kafka.adminAs("tuner");
                RawClient raw = kafka.connectAs("tuner")) {
            for (AlterConfigOp deleting : List.of(
                    op(OpType.SET, "cleanup.policy", "delete"),
                    op(OpType.APPEND, "cleanup.policy", "delete"),
                    op(OpType.DELETE, "cleanup.policy", null))) {
                assertRefused(Errors.TOPIC_AUTHORIZATION_FAILED, alter(tuner, "state", true, deleting));
                assertRefused(Errors.TOPIC_AUTHORIZATION_FAILED, alter(tuner, "state", false, deleting));
            }
            AlterConfigsRequestData toDefaults = new AlterConfigsRequestData();
            toDefaults
                    .resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(ConfigResource.Type.TOPIC.id())
                            .setResourceName("state"));
            assertEquals(
                    Errors.TOPIC_AUTHORIZATION_FAILED.code(),
                    raw.call(toDefaults, 2, AlterConfigsResponseData.class)
                            .responses()
                            .get(0)
                            .errorCode());
            assertRefused(
                    Errors.TOPIC_AUTHORIZATION_FAILED, alter(tuner, "missing", false, op(OpType.SET, "flush.ms", "1")));

            alter(tuner, "state", true, op(OpType.SET, "flush.ms", "1")).get();
            alter(tuner, "state", false, op(OpType.SET, "cleanup.policy", "compact"), op(OpType.SET, "segment.ms", "1"))
                    .get();
        }

        assertEquals(
                Map.of("cleanup.policy", "compact", "compaction", "off", "segment.ms", "1"),
                kafka.cluster.client().admin().describeTopic("state").settings());
        kafka.awaitAudit("tuner", "AlterTopic", "segment.ms");
        assertEquals(List.of(), kafka.audited("flush.ms"));
    }

    @Test
    @DisplayName(
            "needs the right to delete for the lags and the tombstones' retention only once the topic is compacted")
    void lagsOfCompaction() throws Exception {
        var operator = kafka.cluster.client().admin();
        operator.createTopic("lags", 1, 1, TopicOptions.NONE.withSettings(NOT_COMPACTED_YET));
        kafka.security.createUser(NewUser.named("lagger"));
        kafka.security.addRules(List.of(Rule.allow("lagger", Operation.ALTER_CONFIGS, Resource.topic("lags"))));
        List<String> names = List.of("min.compaction.lag.ms", "max.compaction.lag.ms", "delete.retention.ms");

        try (Admin lagger = kafka.adminAs("lagger")) {
            for (String name : names) {
                alter(lagger, "lags", false, op(OpType.SET, name, "2000")).get();
            }
            operator.alterTopic("lags", 0, 0, TopicOptions.NONE.withSetting("compaction", "on"));

            for (String name : names) {
                assertRefused(
                        Errors.TOPIC_AUTHORIZATION_FAILED, alter(lagger, "lags", true, op(OpType.SET, name, "1")));
                assertRefused(
                        Errors.TOPIC_AUTHORIZATION_FAILED, alter(lagger, "lags", false, op(OpType.SET, name, "1")));
            }
            alter(lagger, "lags", false, op(OpType.SET, "min.cleanable.dirty.ratio", "0.1"))
                    .get();
        }
    }

    @Test
    @DisplayName("is delayed and not refused if it deletes records faster than its quota allows, and is audited")
    void overQuota() throws Exception {
        kafka.cluster.createTopic("purged", 12);
        kafka.security.createUser(NewUser.named("purger"));
        kafka.security.addRules(List.of(Rule.allow("purger", Operation.DELETE, Resource.topic("purged"))));
        kafka.security.setQuota("purger", Quota.EMPTY.withRequestsPerSecond(8));
        var partitions = IntStream.range(0, 12)
                .peek(number -> kafka.cluster.leader("purged", number))
                .mapToObj(number -> new DeleteRecordsRequestData.DeleteRecordsPartition()
                        .setPartitionIndex(number)
                        .setOffset(-1))
                .toList();
        DeleteRecordsRequestData request = new DeleteRecordsRequestData()
                .setTopics(List.of(new DeleteRecordsRequestData.DeleteRecordsTopic()
                        .setName("purged")
                        .setPartitions(partitions)));

        try (RawClient purger = kafka.connectAs("purger")) {
            var results = purger.call(request, 2, DeleteRecordsResponseData.class)
                    .topics()
                    .find("purged")
                    .partitions();

            assertEquals(
                    12,
                    results.stream().filter(result -> result.errorCode() == 0).count(),
                    results::toString);
        }
        kafka.awaitAudit("purger", "Trim", "partition: 11 before_offset: 0");
    }
}
