/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.consumer.GroupDescription;
import io.quorate.testkit.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

@Tag("kafka")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@DisplayName("Kafka's consumer group protocol (KIP-848)")
class ConsumerProtocolTest {
    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        cluster.createTopic("orders", 4);
        admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaAddress()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String group) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.kafkaAddress(),
                        "group.id",
                        group,
                        "group.protocol",
                        "consumer",
                        "enable.auto.commit",
                        "false"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    @SuppressWarnings("ReferenceEquality") // A member is not compared with itself.
    private static void pollUntil(BooleanSupplier done, KafkaConsumer<?, ?> one, KafkaConsumer<?, ?> other) {
        long deadline = System.nanoTime() + Duration.ofSeconds(40).toNanos();
        while (!done.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadline, () -> one.assignment() + " and " + other.assignment());
            one.poll(Duration.ofMillis(20));
            other.poll(Duration.ofMillis(20));
            assertTrue(one == other || Collections.disjoint(one.assignment(), other.assignment()), "two owners");
        }
    }

    @Test
    @DisplayName("hands partitions over with their offsets, is shown by both tools, and survives its coordinator")
    void javaConsumers() throws Exception {
        String name = "billing / €";
        List<TopicPartition> revoked = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> first = consumer(name);
                KafkaConsumer<byte[], byte[]> second = consumer(name)) {
            first.subscribe(List.of("orders"), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    revoked.addAll(partitions);
                    partitions.forEach(given -> first.commitSync(Map.of(given, new OffsetAndMetadata(0, "given"))));
                }
            });
            pollUntil(() -> first.assignment().size() == 4, first, first);
            second.subscribe(new SubscriptionPattern("ord.*"));
            pollUntil(() -> second.assignment().size() == 2, first, second);

            assertEquals(
                    List.of("given", "given"),
                    second.committed(second.assignment()).values().stream()
                            .map(OffsetAndMetadata::metadata)
                            .toList());
            ConsumerGroupDescription described =
                    admin.describeConsumerGroups(List.of(name)).all().get().get(name);
            assertEquals(GroupType.CONSUMER, described.type());
            assertEquals(GroupState.STABLE, described.groupState());
            assertTrue(described.members().stream()
                    .anyMatch(member -> member.assignment().topicPartitions().equals(second.assignment())));
            GroupDescription own = cluster.client().groups().describe(name);
            assertEquals(
                    List.of(2, 2),
                    own.members().stream()
                            .map(member -> own.ownedBy(member).size())
                            .toList());

            cluster.node(described.coordinator().id()).kill();
            // A consumer sends its leave only once, so both must have found the next coordinator.
            for (KafkaConsumer<?, ?> member : List.of(first, second)) {
                member.commitSync(Map.of(member.assignment().iterator().next(), new OffsetAndMetadata(0)));
            }

            assertEquals(2, revoked.size());
            assertEquals(
                    own.summary().generation(),
                    cluster.client().groups().describe(name).summary().generation());
            second.unsubscribe();
            pollUntil(() -> first.assignment().size() == 4, first, first);
            assertEquals(2, revoked.size());
        }
    }

    @Test
    @Order(1)
    @DisplayName("answers in every version, with Kafka's errors, and is a finalized feature")
    void everyVersion() throws Exception {
        assertEquals(
                1,
                admin.describeFeatures()
                        .featureMetadata()
                        .get()
                        .finalizedFeatures()
                        .get("group.version")
                        .maxVersionLevel());
        try (RawClient any = new RawClient(cluster.kafkaAddress().split(",", 2)[0])) {
            for (int version : any.versionsOf(ApiMessageType.CONSUMER_GROUP_HEARTBEAT)) {
                joinAndLeave(any, "raw-" + version, version);
            }
        }
    }

    private static void joinAndLeave(RawClient any, String group, int version) {
        ConsumerGroupHeartbeatRequestData join = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(version == 0 ? "" : "a+/b")
                .setInstanceId("pod")
                .setRackId("r1")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of("orders", " impossible"))
                .setServerAssignor("range");
        Coordinator at = new Coordinator(any, group, version);
        ConsumerGroupHeartbeatResponseData joined = at.send(join);
        ConsumerGroupHeartbeatRequestData beat =
                new ConsumerGroupHeartbeatRequestData().setGroupId(group).setMemberId(joined.memberId());

        assertEquals(Errors.UNSUPPORTED_ASSIGNOR, at.errorOf(join.duplicate().setServerAssignor("sticky")));
        assertEquals(Errors.UNRELEASED_INSTANCE_ID, at.errorOf(join.duplicate().setMemberId("other")));
        assertEquals(Errors.INVALID_REQUEST, at.errorOf(beat));
        assertEquals(Errors.FENCED_MEMBER_EPOCH, at.errorOf(beat.setMemberEpoch(1_000)));
        assertEquals(Errors.UNKNOWN_MEMBER_ID, at.errorOf(beat.duplicate().setMemberId("other")));
        assertEquals(Errors.NONE, at.errorOf(beat.setMemberEpoch(joined.memberEpoch())));
        if (version > 0) {
            assertEquals(
                    Errors.INVALID_REGULAR_EXPRESSION,
                    at.errorOf(beat.duplicate().setSubscribedTopicRegex("(")));
        }
        assertEquals(-2, at.send(beat.setMemberEpoch(-2)).memberEpoch());
        ConsumerGroupDescribeResponseData.DescribedGroup described = at.describe();
        assertEquals(List.of("orders"), described.members().get(0).subscribedTopicNames());
        assertEquals("range", described.assignorName());
        assertEquals("r1", described.members().get(0).rackId());
        assertEquals(-2, described.members().get(0).memberEpoch());
    }

    /** Follows the coordinator, which moves to its preferred node in a new cluster. */
    private record Coordinator(RawClient any, String group, int version) {
        RawClient connect() {
            FindCoordinatorResponseData found =
                    any.call(new FindCoordinatorRequestData().setKey(group), 3, FindCoordinatorResponseData.class);
            assertEquals(0, found.errorCode(), found.errorMessage());
            return new RawClient(found.host() + ":" + found.port());
        }

        ConsumerGroupHeartbeatResponseData send(ConsumerGroupHeartbeatRequestData beat) {
            try (RawClient client = connect()) {
                ConsumerGroupHeartbeatResponseData response =
                        client.call(beat, version, ConsumerGroupHeartbeatResponseData.class);
                return response.errorCode() == Errors.NOT_COORDINATOR.code() ? send(beat) : response;
            }
        }

        Errors errorOf(ConsumerGroupHeartbeatRequestData beat) {
            return Errors.forCode(send(beat).errorCode());
        }

        ConsumerGroupDescribeResponseData.DescribedGroup describe() {
            try (RawClient client = connect()) {
                ConsumerGroupDescribeResponseData.DescribedGroup described = client.call(
                                new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group)),
                                version,
                                ConsumerGroupDescribeResponseData.class)
                        .groups()
                        .get(0);
                return described.errorCode() == Errors.NOT_COORDINATOR.code() ? describe() : described;
            }
        }
    }
}
