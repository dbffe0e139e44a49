/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Apache Kafka with three brokers that are also its controllers. All replicas that are in sync acknowledge, at least two.
 *
 * @param libraries the directory with the jars of the broker
 * @param flushes   whether a replica flushes each batch before it acknowledges it. By default Kafka does not.
 */
record KafkaContender(Path libraries, boolean flushes, int basePort) implements Contender {
    private static final String CLUSTER_ID = "Y29tcGFyaXNvbi1rYWZrYQ";

    /** Half of the producer's buffer. Each batch takes its full size from it, however few records it gets. */
    private static final int BATCH_BYTES_OF_ALL_PARTITIONS = 16 << 20;

    @Override
    public List<String> prepare(int node, Path directory) throws IOException, InterruptedException {
        String settings = Files.write(
                        directory.resolve("server.properties"),
                        List.of(
                                "process.roles=broker,controller",
                                "node.id=" + node,
                                "controller.quorum.voters=" + peers(),
                                "controller.listener.names=CONTROLLER",
                                "listeners=PLAINTEXT://" + clientAddress(node) + ",CONTROLLER://" + peerAddress(node),
                                "min.insync.replicas=2",
                                "log.segment.delete.delay.ms=1000",
                                "log.initial.task.delay.ms=1000",
                                "log.dirs=data"))
                .toString();
        Process format = new ProcessBuilder(java("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", settings))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = format.inputReader().lines().collect(Collectors.joining("\n"));
        if (format.waitFor() != 0) {
            throw new IOException("Kafka cannot format " + directory + ": " + output);
        }
        return java("kafka.Kafka", settings);
    }

    /** Heap and collector are those of Kafka's start script. */
    private List<String> java(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms1g",
                "-Xmx1g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-cp",
                libraries + File.separator + "*"));
        command.addAll(List.of(arguments));
        return command;
    }

    @Override
    public Client connect(String topic, int partitions) throws ExecutionException, InterruptedException {
        Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap(), "reconnect.backoff.max.ms", 100));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (admin.describeCluster().nodes().get().size() < NODES && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
        NewTopic wanted = new NewTopic(topic, partitions, (short) NODES)
                .configs(flushes ? Map.of("flush.messages", "1") : Map.of());
        admin.createTopics(List.of(wanted)).all().get();
        // Kafka's default batches are small and wait for more records, which would put it at a disadvantage here.
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                bootstrap(),
                "acks",
                "all",
                "linger.ms",
                0,
                "batch.size",
                Math.min(256 << 10, BATCH_BYTES_OF_ALL_PARTITIONS / partitions),
                "reconnect.backoff.max.ms",
                100);
        KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        // A partition that is still being created may refuse a first batch and take the second. The first is then
        // out of order for ever. So each partition gets one batch alone.
        for (int partition = 0; partition < partitions; partition++) {
            producer.send(new ProducerRecord<>(topic, partition, null, new byte[0]));
        }
        producer.flush();
        return new Connected(admin, producer, topic, partitions > 1, new AtomicLong());
    }

    private record Connected(
            Admin admin, KafkaProducer<byte[], byte[]> producer, String topic, boolean keyed, AtomicLong keys)
            implements Client {
        @Override
        public void append(byte[] record, Consumer<@Nullable Exception> done) {
            producer.send(
                    new ProducerRecord<>(topic, keyed ? Contender.key(keys.incrementAndGet()) : null, record),
                    (result, failure) -> done.accept(failure));
        }

        @Override
        public int leader() throws ExecutionException, InterruptedException {
            return admin.describeTopics(List.of(topic))
                    .allTopicNames()
                    .get()
                    .values()
                    .iterator()
                    .next()
                    .partitions()
                    .get(0)
                    .leader()
                    .id();
        }

        @Override
        public void deleteTopic() throws ExecutionException, InterruptedException {
            admin.deleteTopics(List.of(topic)).all().get();
        }

        @Override
        public void close() {
            producer.close(Duration.ofSeconds(5));
            admin.close(Duration.ofSeconds(5));
        }
    }
}
