/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
public final class HistoryDriver implements Callable<Void> {
    private final String verb;
    private final BufferedReader in;
    private final PrintStream out;
    private final Map<String, String> options;
    private final Properties config = new Properties();
    private KafkaProducer<String, String> producer;

    public HistoryDriver(List<String> arguments, InputStream in, PrintStream out) {
        this.verb = arguments.get(0);
        this.in = new BufferedReader(new InputStreamReader(in, UTF_8));
        this.out = out;
        this.options = arguments.stream()
                .skip(1)
                .map(argument -> argument.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        config.put("bootstrap.servers", options.get("bootstrap"));
        config.put("client.id", options.get("name"));
        config.put("request.timeout.ms", options.get("timeout"));
        config.put("socket.connection.setup.timeout.ms", options.get("timeout"));
        config.put("reconnect.backoff.max.ms", "200");
        config.put("retry.backoff.max.ms", "200");
    }

    @Override
    public Void call() throws IOException {
        try {
            if (verb.equals("write")) {
                write();
            } else {
                read();
            }
        } finally {
            dropProducer();
        }
        return null;
    }

    /** Closes the producer's connections as a kill would: it sends nothing more, not even an abort. */
    private void dropProducer() {
        if (producer != null) {
            producer.close(Duration.ZERO);
        }
    }

    private void write() throws IOException {
        config.put("transactional.id", options.get("name"));
        config.put("transaction.timeout.ms", "600000");
        config.put("max.block.ms", "40000");
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                execute(List.of(line.split(" ")));
                out.println("done");
            } catch (KafkaException | IllegalStateException failure) {
                out.println((failure + ", caused by " + failure.getCause()).replace('\n', ' '));
            }
        }
    }

    private void execute(List<String> words) {
        switch (words.get(0)) {
            case "init" -> {
                dropProducer();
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
                consumer.poll(Duration.ofMillis(100)).forEach(record -> out.println(record.value()));
            }
        }
    }
}
