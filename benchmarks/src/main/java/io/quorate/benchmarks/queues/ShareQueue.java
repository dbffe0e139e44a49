/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.queues;

import io.quorate.benchmarks.peers.Contender;
import io.quorate.benchmarks.peers.KafkaClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/** A share group under Kafka's Java client. The acceptances travel with the next fetch. */
final class ShareQueue implements WorkQueue {
    private final Contender nodes;
    private final String name;
    private final KafkaClient client;
    private final List<KafkaShareConsumer<byte[], byte[]>> consumers = new ArrayList<>();
    private final Contender.Writer writer;
    private volatile @Nullable Exception failure;

    /** @param hasSmallBatches Kafka sends a whole batch for each record, so large ones would put it at a disadvantage */
    ShareQueue(Contender nodes, boolean hasSmallBatches) throws ExecutionException, InterruptedException {
        Topic topic = Topic.create(nodes);
        this.nodes = nodes;
        this.name = topic.name();
        this.client = (KafkaClient) topic.client();
        this.writer = hasSmallBatches ? client.startWithoutKeys(Map.of("linger.ms", 0)) : client;
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.bootstrap()))) {
            // The client has appended a record that is not part of the load.
            admin.deleteRecords(Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            AlterConfigOp earliest =
                    new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), List.of(earliest)))
                    .all()
                    .get();
        }
    }

    @Override
    public void append(byte[] record, Consumer<@Nullable Exception> done) {
        writer.append(record, done);
    }

    @Override
    public Worker worker(int recordsPerCall) {
        KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        nodes.bootstrap(),
                        "group.id",
                        name,
                        "max.poll.records",
                        recordsPerCall,
                        "share.acquire.mode",
                        recordsPerCall == 1 ? "record_limit" : "batch_optimized",
                        "enable.metrics.push",
                        false),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumers.add(consumer);
        consumer.setAcknowledgementCommitCallback((offsets, refused) -> {
            if (refused != null) {
                failure = refused;
            }
        });
        consumer.subscribe(List.of(name));
        return new Worker() {
            @Override
            public int next() {
                return consumer.poll(WAIT).count();
            }

            @Override
            public void accept() {
                consumer.commitSync().values().forEach(refused -> refused.ifPresent(cause -> failure = cause));
                if (failure != null) {
                    throw new IllegalStateException("an acceptance has failed", failure);
                }
            }
        };
    }

    @Override
    public void delete() throws ExecutionException, InterruptedException {
        consumers.forEach(KafkaShareConsumer::close);
        client.deleteTopic();
        client.close();
    }
}
