/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.security.NamespaceAdmin.Limit;
import io.quorate.client.security.NamespaceChange;
import io.quorate.client.security.NewUser;
import io.quorate.testkit.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("kafka")
@DisplayName("Two teams with Kafka's clients")
class TwoTeamsTest {
    private static final long MAX_BYTES = 48 << 20;
    private static final int REPLICAS = 3;
    private static final int RECORD_BYTES = 100_000;

    private interface Request {
        void send(int number) throws Exception;
    }

    @Test
    @Timeout(180)
    @DisplayName("share a cluster: each limit stops the greedy one, and all requests of the other succeed meanwhile")
    void trial() throws Exception {
        try (TestCluster cluster = TestCluster.start(REPLICAS)) {
            trial(cluster.client(), cluster.kafkaAddress());
        }
    }

    private static void trial(QuorateClient client, String kafka) throws Exception {
        client.namespaces()
                .create(
                        "greedy.",
                        NamespaceChange.NONE
                                .withLimit(Limit.REPLICAS, 15)
                                .withLimit(Limit.GROUPS, 20)
                                .withLimit(Limit.USERS, 10)
                                .withLimit(Limit.STORED_BYTES, MAX_BYTES));
        client.namespaces().create("modest.", NamespaceChange.NONE);
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka));
                KafkaProducer<byte[], byte[]> modest = producer(kafka, Integer.MAX_VALUE);
                KafkaProducer<byte[], byte[]> greedy = producer(kafka, 0)) {
            createTopic(admin, "modest.log");
            commit(admin, "modest.first");
            AtomicBoolean isStopped = new AtomicBoolean();
            Future<Integer> served = thread.submit(() -> serve(client, admin, modest, isStopped));

            int topics = untilRefused(number -> createTopic(admin, "greedy." + number), PolicyViolationException.class);
            int groups = untilRefused(number -> commit(admin, "greedy." + number), PolicyViolationException.class);
            int users = untilRefused(
                    number -> client.security().createUser(NewUser.named("greedy." + number)), QuorateException.class);
            long overshoot = flood(greedy) - MAX_BYTES;
            isStopped.set(true);

            System.out.println(
                    "groups " + groups + ", overshoot " + overshoot + " bytes, other requests " + served.get());
            assertEquals(List.of(5, 10), List.of(topics, users));
            assertTrue(groups >= 20, groups + " groups");
            assertTrue(overshoot > -MAX_BYTES / 10, overshoot + " bytes");
            assertEquals(
                    1,
                    modest.send(new ProducerRecord<>("modest.0", new byte[1]))
                            .get()
                            .offset());
        } finally {
            thread.shutdownNow();
        }
    }

    /** Returns the number of requests. One that fails ends the test. */
    private static int serve(
            QuorateClient client, Admin admin, KafkaProducer<byte[], byte[]> producer, AtomicBoolean isStopped)
            throws Exception {
        int requests = 0;
        for (int round = 0; round == 0 || !isStopped.get(); round++) {
            if (round % 20 == 0) {
                createTopic(admin, "modest." + round);
                client.security().createUser(NewUser.named("modest." + round));
                producer.send(new ProducerRecord<>("modest." + round, new byte[1]))
                        .get();
                requests += 3;
            }
            commit(admin, "modest." + round);
            producer.send(new ProducerRecord<>("modest.log", new byte[100])).get();
            requests += 2;
        }
        return requests;
    }

    /** Writes as fast as it can until it is refused, and returns the bytes of all replicas. */
    private static long flood(KafkaProducer<byte[], byte[]> producer) {
        AtomicLong bytes = new AtomicLong();
        CompletableFuture<Exception> full = new CompletableFuture<>();
        while (!full.isDone()) {
            Future<?> _ = producer.send(new ProducerRecord<>("greedy.0", new byte[RECORD_BYTES]), (stored, failure) -> {
                if (failure == null) {
                    bytes.addAndGet((long) REPLICAS * RECORD_BYTES);
                } else if (failure instanceof NotEnoughReplicasException) {
                    full.complete(failure);
                }
            });
        }
        producer.flush();
        String message = full.join().getMessage();
        assertTrue(
                message.matches("namespace \"greedy.\" stores .* the limit is 48MiB; .*--max-stored-bytes.*"), message);
        return bytes.get();
    }

    private static int untilRefused(Request request, Class<? extends Exception> refusal) {
        for (int number = 0; ; number++) {
            try {
                request.send(number);
            } catch (Exception failure) {
                assertInstanceOf(refusal, failure instanceof ExecutionException ? failure.getCause() : failure);
                return number;
            }
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(String kafka, int retries) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka, "retries", retries, "buffer.memory", 4 << 20),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    private static void createTopic(Admin admin, String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) REPLICAS)))
                .all()
                .get();
    }

    private static void commit(Admin admin, String group) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(new TopicPartition("modest.log", 0), new OffsetAndMetadata(0)))
                .all()
                .get();
    }
}
