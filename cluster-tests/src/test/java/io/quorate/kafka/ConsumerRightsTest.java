/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.live.Await;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A Kafka consumer that may read only some topics")
class ConsumerRightsTest {
    private static final List<String> TOPICS = List.of("log-hidden", "log-open");

    private static SecuredKafka kafka;
    private static RawClient limited;
    private static RawClient full;

    @BeforeAll
    static void start() {
        kafka = new SecuredKafka(1);
        TOPICS.forEach(topic -> kafka.cluster.createTopic(topic, 1));
        limited = reader("limited", List.of("log-open"));
        full = reader("full", TOPICS);
        Await.until(
                "a coordinator",
                SecuredKafka.LIMIT,
                () -> full.call(
                                        new FindCoordinatorRequestData().setKey("offsets"),
                                        3,
                                        FindCoordinatorResponseData.class)
                                .errorCode()
                        == 0);
    }

    private static RawClient reader(String user, List<String> topics) {
        kafka.security.createUser(NewUser.named(user));
        kafka.security.addRules(Stream.concat(
                        Stream.of("offsets", "narrow", "wide").map(Resource::group),
                        topics.stream().map(Resource::topic))
                .map(resource -> Rule.allow(user, Operation.READ, resource))
                .toList());
        return kafka.connectAs(user);
    }

    @AfterAll
    static void stop() {
        limited.close();
        full.close();
        kafka.close();
    }

    private static List<Errors> commit(RawClient client, long offset) {
        OffsetCommitRequestData request = new OffsetCommitRequestData().setGroupId("offsets");
        TOPICS.forEach(topic -> request.topics()
                .add(new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(offset)))));
        return client.call(request, 9, OffsetCommitResponseData.class).topics().stream()
                .map(topic -> Errors.forCode(topic.partitions().get(0).errorCode()))
                .toList();
    }

    private static List<String> fetch(RawClient client, @Nullable List<OffsetFetchRequestTopic> topics) {
        OffsetFetchRequestData request =
                new OffsetFetchRequestData().setGroupId("offsets").setTopics(topics);
        return client.call(request, 7, OffsetFetchResponseData.class).topics().stream()
                .map(topic -> topic.name() + " " + topic.partitions().get(0).committedOffset() + " "
                        + Errors.forCode(topic.partitions().get(0).errorCode()))
                .toList();
    }

    @Test
    @DisplayName("commits and fetches the offsets of those, and is refused for each of the others")
    void offsets() {
        assertEquals(List.of(Errors.NONE, Errors.NONE), commit(full, 1));

        assertEquals(List.of(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.NONE), commit(limited, 2));

        assertEquals(List.of("log-hidden 1 NONE", "log-open 2 NONE"), fetch(full, null));
        assertEquals(List.of("log-open 2 NONE"), fetch(limited, null));
        assertEquals(
                List.of("log-hidden -1 TOPIC_AUTHORIZATION_FAILED", "log-open 2 NONE"),
                fetch(
                        limited,
                        TOPICS.stream()
                                .map(topic -> new OffsetFetchRequestTopic()
                                        .setName(topic)
                                        .setPartitionIndexes(List.of(0)))
                                .toList()));
        kafka.awaitAudit("limited", "Commit", "log-hidden");
    }

    private static Errors join(RawClient client, String group, List<String> topics) {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("m")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(topics)
                .setSubscribedTopicRegex("log-.*");
        return Errors.forCode(client.call(request, 1, ConsumerGroupHeartbeatResponseData.class)
                .errorCode());
    }

    private static ConsumerGroupDescribeResponseData.Member member(RawClient client, String group) {
        return client.call(
                        new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group)),
                        1,
                        ConsumerGroupDescribeResponseData.class)
                .groups()
                .get(0)
                .members()
                .get(0);
    }

    private static List<String> targetOf(RawClient client, String group) {
        return member(client, group).targetAssignment().topicPartitions().stream()
                .map(ConsumerGroupDescribeResponseData.TopicPartitions::topicName)
                .toList();
    }

    @Test
    @DisplayName("gets no other topic by a pattern or by name, and sees none in a description")
    void members() {
        assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, join(limited, "narrow", TOPICS));
        assertEquals(Errors.NONE, join(limited, "narrow", List.of()));
        assertEquals(Errors.NONE, join(full, "wide", List.of()));

        assertEquals(List.of("log-open"), targetOf(full, "narrow"));
        assertEquals(TOPICS, targetOf(full, "wide"));
        assertEquals(List.of("log-open"), targetOf(limited, "wide"));
        assertNull(member(limited, "wide").subscribedTopicRegex());
    }
}
