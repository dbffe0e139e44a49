/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster.Step;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A producer that stops at a failure")
class StopAtFailureTest extends ProducerFixture {
    private static final ProducerConfig STOPS = ProducerConfig.DEFAULT.withStopAtFailure(true);

    @Test
    @DisplayName("delivers the records before one that it refuses itself, and none behind it")
    void refusedByClient() throws Exception {
        Producer producer = producer(1, 1, STOPS);

        List<CompletableFuture<AppendResult>> sent = Stream.of("a", "x".repeat(2 << 20), "b")
                .map(value -> producer.send(record(value)))
                .toList();

        assertEquals(0, get(sent.get(0)).offset());
        assertEquals("RECORD_TOO_LARGE", failure(sent.get(2)).reason());
        assertEquals(Outcome.NOT_APPLIED, failure(sent.get(2)).outcome());
        assertEquals(List.of("a"), cluster.values(0));
    }

    @Test
    @DisplayName("sends no batch behind one that a node refuses")
    void refusedByNode() throws Exception {
        Producer producer = producer(1, 1, STOPS.withBatchBytes(1).withMaxInflightBatches(1));
        cluster.script(new Step.Accept(), new Step.Refuse(cluster.tooLarge(1)));

        List<CompletableFuture<AppendResult>> sent = Stream.of("a", "b", "c", "d")
                .map(value -> producer.send(record(value)))
                .toList();
        producer.flush();

        assertEquals(Outcome.NOT_APPLIED, failure(sent.get(3)).outcome());
        assertEquals(List.of("a"), cluster.values(0));
    }
}
