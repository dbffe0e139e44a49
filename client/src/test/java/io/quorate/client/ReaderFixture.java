/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.fake.FakeCluster;
import io.quorate.wire.RecordBatchBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/**
 * A client and three nodes for the tests of readers. All nodes have a replica of the only partition, and node 1 leads
 * it. Unless a test says otherwise, the value of each record is its offset.
 */
@Timeout(120)
abstract class ReaderFixture {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    /** A request timeout for tests that wait for its end. It leaves a busy machine the time to connect. */
    static final Duration IMPATIENCE = Duration.ofSeconds(2);

    FakeCluster cluster;
    QuorateClient client;
    /** The next sequence number of the producer that appends the records. */
    long nextSequence;

    @BeforeEach
    void start() {
        cluster = new FakeCluster(3, 1);
        client = connect(PATIENCE);
    }

    /** @param requestTimeout a reader reports trouble after this long without an answer */
    final QuorateClient connect(Duration requestTimeout) {
        return QuorateClient.connect(ClientConfig.of(cluster.uri())
                .withRequestTimeout(requestTimeout)
                .withBackoff(Duration.ofMillis(5), Duration.ofMillis(50)));
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    /** Appends one batch. */
    final void append(String... values) {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        for (String value : values) {
            batch.append(5, null, value.getBytes(UTF_8));
        }
        cluster.append(0, batch.buildView(7, 0, nextSequence));
        nextSequence += values.length;
    }

    final void appendNumbers(int batches, int perBatch) {
        for (int i = 0; i < batches; i++) {
            append(numbers(nextSequence, nextSequence + perBatch).toArray(String[]::new));
        }
    }

    static List<String> numbers(long from, long until) {
        return IntStream.range((int) from, (int) until)
                .mapToObj(Integer::toString)
                .toList();
    }

    final Reader reader(ReaderConfig config) {
        return client.reader(FakeCluster.TOPIC, 0, config);
    }

    static String text(ReceivedRecord record) {
        return new String(record.value(), UTF_8);
    }

    /** Polls until it has this number of values or the reader is finished. Retries after retriable errors. */
    static List<String> read(Reader reader, int records) {
        List<String> values = new ArrayList<>();
        while (values.size() < records && !reader.isFinished()) {
            try {
                reader.poll(PATIENCE).forEach(record -> values.add(text(record)));
            } catch (QuorateException notYet) {
                assertTrue(notYet.isRetriable(), notYet.toString());
            }
        }
        return values;
    }

    /** The error that ends the read for good. On a busy machine, retriable errors may come first. */
    static QuorateException refusal(Reader reader) {
        while (true) {
            QuorateException error = assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
            if (!error.isRetriable()) {
                return error;
            }
        }
    }
}
