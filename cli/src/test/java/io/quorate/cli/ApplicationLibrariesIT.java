/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.Message;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.wire.RecordBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs once with the oldest and once with the newest versions in docs/guides/java-client.md. The pom puts them on the
 * class path, and names them in system properties.
 */
@Tag("sockets")
@DisplayName("An application that brings its own gRPC and protobuf")
@Timeout(60)
class ApplicationLibrariesIT {
    @TempDir
    Path directory;

    @Test
    @DisplayName("appends and reads with the Java client, and gets the reason of a refusal")
    void appendAndRead() throws Exception {
        String grpc = System.getProperty("quorate.application.grpc");
        assertEquals("grpc-api-" + grpc + ".jar", fileOf(ManagedChannel.class));
        assertEquals("grpc-netty-shaded-" + grpc + ".jar", fileOf(NettyChannelBuilder.class));
        assertEquals(
                "protobuf-java-" + System.getProperty("quorate.application.protobuf") + ".jar", fileOf(Message.class));

        ReleasedCommand quorate = new ReleasedCommand(Path.of("target/quorate/bin/quorate"), directory);
        try (ReleasedCommand.Node node = quorate.startNode(Path.of("../deploy/release/quorate.yaml"));
                QuorateClient client = QuorateClient.connect("quorate://" + node.address())) {
            client.admin().createTopic("orders", 1, 1);
            try (Producer producer = client.producer("orders", ProducerConfig.DEFAULT)) {
                producer.send(LogRecord.of("hello".getBytes(UTF_8))).join();
                producer.send(LogRecord.of("again".getBytes(UTF_8))).join();
            }

            assertEquals(List.of("hello", "again"), read(client, "orders"));
            QuorateException refusal =
                    assertThrows(QuorateException.class, () -> client.admin().describeTopic("none"));
            assertEquals("UNKNOWN_TOPIC", refusal.reason());
        }
    }

    @Test
    @DisplayName("has every method that the client may call")
    void complete() throws Exception {
        assertEquals(Set.of(), MissingMembers.of(jarOf(QuorateClient.class)));
        assertEquals(Set.of(), MissingMembers.of(jarOf(RecordBatch.class)));
    }

    private static List<String> read(QuorateClient client, String topic) {
        List<String> read = new ArrayList<>();
        try (Reader reader = client.reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                for (ReceivedRecord received : reader.poll(Duration.ofSeconds(10))) {
                    read.add(new String(received.value(), UTF_8));
                }
            }
        }
        return read;
    }

    private static Path jarOf(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    private static String fileOf(Class<?> type) throws Exception {
        return jarOf(type).getFileName().toString();
    }
}
