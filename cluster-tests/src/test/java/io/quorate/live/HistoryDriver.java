/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Drives Kafka's Java client for a history of transactions, as {@code history.py} drives librdkafka. The arguments are a
 * verb, and the options {@code bootstrap}, {@code name}, {@code topic}, {@code partitions} and {@code timeout}.
 *
 * <ul>
 *   <li>{@code write} makes one call of the producer for each line: init, begin, send PARTITION=VALUE..., flush, commit
 *       or abort. It answers "done", or with the error.
 *   <li>{@code read} follows the topic from its start, and prints the value of each committed record.
 * </ul>
 */
public final class HistoryDriver {
    private final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    private final Map<String, String> options;
    private final Properties config = new Properties();
    private KafkaProducer<String, String> producer;

    private HistoryDriver(Map<String, String> options) {
        this.options = options;
        config.put("bootstrap.servers", options.get("bootstrap"));
        config.put("client.id", options.get("name"));
        config.put("request.timeout.ms", options.get("timeout"));
        config.put("socket.connection.setup.timeout.ms", options.get("timeout"));
        config.put("reconnect.backoff.max.ms", "200");
        config.put("retry.backoff.max.ms", "200");
    }

    public static void main(String[] arguments) throws IOException {
        HistoryDriver driver = new HistoryDriver(Stream.of(arguments)
                .skip(1)
                .map(argument -> argument.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1])));
        if (arguments[0].equals("write")) {
            driver.write();
        } else {
            driver.read();
        }
    }

    private void write() throws IOException {
        config.put("transactional.id", options.get("name"));
        config.put("transaction.timeout.ms", "600000");
        config.put("max.block.ms", "40000");
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                call(List.of(line.split(" ")));
                System.out.println("done");
            } catch (KafkaException | IllegalStateException failure) {
                System.out.println((failure + ", caused by " + failure.getCause()).replace('\n', ' '));
            }
        }
    }

    private void call(List<String> words) {
        switch (words.get(0)) {
            case "init" -> {
                if (producer != null) {
                    producer.close(Duration.ZERO);
                }
                producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                producer.initTransactions();
            }
            case "begin" -> producer.beginTransaction();
            case "send" ->
                words.stream()
                        .skip(1)
                        .map(record -> record.split("="))
                        .forEach(record -> producer.send(new ProducerRecord<>(
                                options.get("topic"), Integer.valueOf(record[0]), null, record[1])));
            case "flush" -> producer.flush();
            case "commit" -> producer.commitTransaction();
            case "abort" -> producer.abortTransaction();
            default -> throw new IllegalArgumentException(words.get(0));
        }
    }

    private void read() {
        config.put("isolation.level", "read_committed");
        config.put("auto.offset.reset", "none");
        CompletableFuture<?> ended = CompletableFuture.supplyAsync(in.lines()::count, task -> {
            Thread input = new Thread(task);
            input.setDaemon(true);
            input.start();
        });
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(IntStream.range(0, Integer.parseInt(options.get("partitions")))
                    .mapToObj(partition -> new TopicPartition(options.get("topic"), partition))
                    .toList());
            consumer.seekToBeginning(consumer.assignment());
            while (!ended.isDone()) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> System.out.println(record.value()));
            }
        }
    }
}
