/* SPDX-License-Identifier: Apache-2.0 */
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * Copies the topic "streams-in" to "streams-out" exactly once, and puts the count of the key's records before each value.
 * The arguments are the cluster, a file with settings of the producer, and the directory for the state.
 * It stops at the end of its input.
 */
public final class CountByKey {
    public static void main(String[] arguments) throws IOException {
        Properties config = new Properties();
        config.put("application.id", "count-by-key");
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("bootstrap.servers", arguments[0]);
        config.put("state.dir", arguments[2]);
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        config.put("statestore.cache.max.bytes", "0"); // Every step of a count is written.
        config.put("group.instance.id", "only"); // The next process need not wait for the session of a killed one.
        config.put("heartbeat.interval.ms", "500");
        config.put("enable.metrics.push", "false");
        Properties producer = new Properties();
        producer.load(Files.newBufferedReader(Path.of(arguments[1])));
        producer.forEach((key, value) -> config.put(StreamsConfig.producerPrefix((String) key), value));

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("streams-in")
                .groupByKey()
                .aggregate(
                        () -> "0",
                        (key, value, last) -> (Integer.parseInt(last.split(" ")[0]) + 1) + " " + value,
                        Materialized.as("counts"))
                .toStream()
                .to("streams-out");
        try (KafkaStreams streams = new KafkaStreams(builder.build(), config)) {
            streams.start();
            System.in.readAllBytes();
        }
    }
}
