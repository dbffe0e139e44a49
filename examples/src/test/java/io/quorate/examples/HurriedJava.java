/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;

/** The shortest writer and reader in Java, which look at no result: {@code write NODE TOPIC}, or {@code read NODE TOPIC OFFSET}. */
final class HurriedJava {
    private HurriedJava() {}

    static void main(String[] arguments) {
        try (QuorateClient client = QuorateClient.connect(arguments[1])) {
            if (arguments[0].equals("write")) {
                write(client, arguments[2]);
            } else {
                read(client, arguments[2], Long.parseLong(arguments[3]));
            }
        }
    }

    private static void write(QuorateClient client, String topic) {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            new BufferedReader(new InputStreamReader(System.in, UTF_8))
                    .lines()
                    .forEach(line -> producer.send(LogRecord.of(line.getBytes(UTF_8))));
        }
    }

    private static void read(QuorateClient client, String topic, long offset) {
        ReaderConfig config = ReaderConfig.fromStart().withPosition(new ReaderConfig.Position.Offset(offset));
        try (Reader reader = client.reader(topic, 0, config)) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(1))
                        .forEach(record -> System.out.println(new String(record.value(), UTF_8)));
            }
        }
    }
}
