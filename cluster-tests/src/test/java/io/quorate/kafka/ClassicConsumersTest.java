/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupSummary;
import io.quorate.live.Await;
import io.quorate.live.FourIoLoops;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("kafka")
@DisplayName("Kafka's Java client in classic groups")
@ExtendWith(FourIoLoops.class)
class ClassicConsumersTest {
    private static final String TOPIC = "orders";
    private static final Duration PATIENCE = Await.HANG;

    private static TestCluster cluster;
    private static Admin admin;

    /** A cooperative consumer that commits what it gives up. */
    private static final class Member implements AutoCloseable, ConsumerRebalanceListener {
        final KafkaConsumer<String, String> consumer;
        final List<TopicPartition> revoked = new ArrayList<>();

        /** @param instance empty unless the member is static */
        Member(String group, String instance) {
            Properties settings = new Properties();
            settings.put("bootstrap.servers", cluster.kafkaAddress());
            settings.put("group.id", group);
            settings.put("group.protocol", "classic");
            settings.put("client.id", "till");
            settings.put("heartbeat.interval.ms", "100");
            settings.put("fetch.max.wait.ms", "50");
            settings.put("enable.auto.commit", "false");
            settings.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            if (!instance.isEmpty()) {
                settings.put("group.instance.id", instance);
            }
            consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(TOPIC), this);
        }

        int owned() {
            return consumer.assignment().size();
        }

        int generation() {
            return consumer.groupMetadata().generationId();
        }

        void commit(Collection<TopicPartition> partitions) {
            consumer.commitSync(
                    partitions.stream().collect(Collectors.toMap(own -> own, own -> new OffsetAndMetadata(0))));
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            revoked.addAll(partitions);
            commit(partitions);
        }

        @Override
        public void close() {
            consumer.close();
        }
    }

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.start(3);
        cluster.createTopic(TOPIC, 4);
        Map<String, Object> settings = Map.of("bootstrap.servers", cluster.kafkaAddress());
        admin = Admin.create(settings);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, "unread")).get();
        }
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static void pollUntil(BooleanSupplier done, Member one, Member other) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!done.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadline, () -> one.owned() + " and " + other.owned() + " partitions");
            one.consumer.poll(Duration.ofMillis(20));
            other.consumer.poll(Duration.ofMillis(20));
            assertTrue(
                    one == other || Collections.disjoint(one.consumer.assignment(), other.consumer.assignment()),
                    "two owners");
        }
    }

    private static ConsumerGroupDescription describe(String group) throws Exception {
        return admin.describeConsumerGroups(List.of(group)).all().get().get(group);
    }

    private static List<String> listed() throws Exception {
        return admin.listGroups().all().get().stream()
                .map(group -> group.groupId() + " " + group.type().orElseThrow())
                .toList();
    }

    @Test
    @DisplayName("gives up only the partitions that move, is shown by both tools, and leaves a group to delete")
    void cooperative() throws Exception {
        try (Member first = new Member("billing", "");
                Member second = new Member("billing", "")) {
            pollUntil(() -> first.owned() == 4, first, first);
            pollUntil(() -> second.owned() == 2, first, second);
            pollUntil(() -> first.generation() == second.generation(), first, second);

            assertEquals(second.consumer.assignment(), Set.copyOf(first.revoked));
            assertTrue(listed().contains("billing Classic"));
            ConsumerGroupDescription kafkas = describe("billing");
            assertEquals(
                    List.of(GroupType.CLASSIC, GroupState.STABLE, "cooperative-sticky"),
                    List.of(kafkas.type(), kafkas.groupState(), kafkas.partitionAssignor()));
            assertEquals(
                    Set.of(first.consumer.assignment(), second.consumer.assignment()),
                    kafkas.members().stream()
                            .map(member -> member.assignment().topicPartitions())
                            .collect(Collectors.toSet()));
            GroupDescription ours = cluster.client().groups().describe("billing");
            assertEquals(GroupSummary.Kind.CLASSIC, ours.summary().kind());
            assertEquals(1, ours.lag().orElseThrow());
            assertEquals(
                    List.of("till at 127.0.0.1 has 2", "till at 127.0.0.1 has 2"),
                    ours.members().stream()
                            .map(member -> member.client() + " has "
                                    + ours.ownedBy(member).size())
                            .toList());
        }

        assertEquals(GroupState.EMPTY, describe("billing").groupState());
        admin.deleteConsumerGroups(List.of("billing")).all().get();
        assertFalse(listed().contains("billing Classic"));
    }

    @Test
    @DisplayName("keeps its generation when a static member restarts, and when the coordinator is killed")
    void staticMembers() throws Exception {
        try (Member stays = new Member("static", "pod-1")) {
            Set<TopicPartition> inherited;
            pollUntil(() -> stays.owned() == 4, stays, stays);
            try (Member restarts = new Member("static", "pod-2")) {
                pollUntil(() -> restarts.owned() == 2, stays, restarts);
                inherited = Set.copyOf(restarts.consumer.assignment());
                pollUntil(() -> stays.generation() == restarts.generation(), stays, restarts);
            }
            int generation = stays.generation();

            try (Member heir = new Member("static", "pod-2")) {
                pollUntil(() -> heir.owned() == 2, stays, heir);
                assertEquals(inherited, heir.consumer.assignment());
                TestNode coordinator =
                        cluster.node(describe("static").coordinator().id());
                coordinator.kill();
                try {
                    stays.commit(stays.consumer.assignment());
                    heir.commit(inherited);
                    GroupSummary after =
                            cluster.client().groups().describe("static").summary();
                    assertNotEquals(coordinator.id(), after.coordinatorId());
                    assertEquals(GroupSummary.State.STABLE, after.state());
                    assertEquals(generation, after.generation());
                } finally {
                    cluster.restore();
                }
            }
        }

        assertEquals(2, describe("static").members().size());
        admin.removeMembersFromConsumerGroup("static", new RemoveMembersFromConsumerGroupOptions())
                .all()
                .get();
        assertEquals(GroupState.EMPTY, describe("static").groupState());
    }

    @Test
    @DisplayName("sees Quorate's own groups with their members and partitions, also as an older tool asks")
    void ownGroups() throws Exception {
        try (GroupConsumer own = cluster.client().consumer("own", TOPIC, ConsumerConfig.DEFAULT)) {
            assertEquals(1, own.poll(PATIENCE).size());

            assertTrue(listed().contains("own Consumer"));
            ConsumerGroupDescription group = describe("own");
            MemberDescription member = group.members().iterator().next();
            assertEquals(own.memberId(), member.consumerId());
            assertEquals(4, member.assignment().topicPartitions().size());

            // This call uses only DescribeGroups.
            MemberDescription classic = admin.describeClassicGroups(List.of("own"))
                    .all()
                    .get()
                    .get("own")
                    .members()
                    .iterator()
                    .next();
            assertEquals(member.assignment(), classic.assignment());
        }
    }
}
