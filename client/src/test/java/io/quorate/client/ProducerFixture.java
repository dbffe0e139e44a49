/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.fake.FakeCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** A fake cluster and a client for the tests of producers. Each test starts them with {@link #producer}. */
@Timeout(120)
abstract class ProducerFixture {
    FakeCluster cluster;
    QuorateClient client;

    final void start(int nodes, int partitions) {
        cluster = new FakeCluster(nodes, partitions);
        client = QuorateClient.connect(cluster.uri());
    }

    final Producer producer(int nodes, int partitions, ProducerConfig config) {
        start(nodes, partitions);
        return client.producer(FakeCluster.TOPIC, config);
    }

    @AfterEach
    void close() {
        try {
            client.close(Duration.ZERO);
        } catch (QuorateException notAllAcknowledged) {
            assertEquals("DEADLINE_EXCEEDED", notAllAcknowledged.reason());
        }
        cluster.close();
    }

    static LogRecord record(String value) {
        return LogRecord.of(value.getBytes(UTF_8));
    }

    static List<LogRecord> records(String... values) {
        return Stream.of(values).map(ProducerFixture::record).toList();
    }

    static AppendResult get(CompletableFuture<AppendResult> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    static QuorateException failure(CompletableFuture<?> future) {
        ExecutionException error = assertThrows(ExecutionException.class, () -> future.get(60, TimeUnit.SECONDS));
        return assertInstanceOf(QuorateException.class, error.getCause());
    }
}
