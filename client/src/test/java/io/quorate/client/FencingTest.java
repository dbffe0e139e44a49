/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A producer with a chosen identity")
class FencingTest extends ProducerFixture {
    private static ProducerConfig epoch(int epoch) {
        return ProducerConfig.DEFAULT.withIdentity(7, epoch).withStopAtFailure(false);
    }

    @Test
    @DisplayName("fails for good once its successor has appended")
    void fenced() throws Exception {
        Producer former = producer(1, 1, epoch(1));
        get(former.send(record("former")));
        get(client.producer(FakeCluster.TOPIC, epoch(2)).send(record("successor")));

        for (int i = 0; i < 3; i++) {
            QuorateException error = failure(former.send(record("too late")));
            assertEquals(Kind.PRODUCER_FENCED, error.kind());
            assertEquals(OptionalLong.of(2), error.epoch());
            assertEquals(Outcome.NOT_APPLIED, error.outcome());
        }

        assertEquals(List.of("former", "successor"), cluster.values(0));
    }

    @ParameterizedTest(name = "{0} records")
    @ValueSource(ints = {1, 2})
    @DisplayName("fails if its epoch is in use, instead of taking the other writer's records for its own")
    void sameEpoch(int count) throws Exception {
        get(producer(1, 1, epoch(1)).send(record("first")));
        PartitionWriter twin = client.writer(FakeCluster.TOPIC, 0, epoch(1));

        CompletableFuture<AppendResult> one = twin.append(Collections.nCopies(count, record("twin")));
        CompletableFuture<AppendResult> two = twin.append(records("twin"));

        assertEquals(Kind.PRODUCER_FENCED, failure(one).kind());
        assertEquals(Kind.PRODUCER_FENCED, failure(two).kind());
        assertEquals(List.of("first"), cluster.values(0));
    }

    @Test
    @DisplayName("fails if its epoch is in use, also when the answer that showed it was lost")
    void sameEpochWithLostAnswer() throws Exception {
        get(producer(1, 1, epoch(1)).send(record("before the restart")));
        cluster.script(new Step.AppendAndBreak());

        Producer restarted = client.producer(FakeCluster.TOPIC, epoch(1));

        assertEquals(
                Kind.PRODUCER_FENCED, failure(restarted.send(record("after"))).kind());
    }

    @Test
    @DisplayName("recognises its own record when the answer was lost")
    void ownDuplicate() throws Exception {
        Producer producer = producer(1, 1, epoch(1));
        cluster.script(new Step.AppendAndBreak());

        assertEquals(0, get(producer.send(record("a"))).offset());
    }

    @Test
    @DisplayName("keeps its id after a batch was refused")
    void refusedBatch() throws Exception {
        Producer producer = producer(1, 1, epoch(1));
        get(producer.send(record("a")));
        cluster.script(new Step.Refuse(cluster.tooLarge(2 << 20)));

        failure(producer.send(record("refused")));
        get(producer.send(record("b")));

        assertEquals(Map.of(7L, 2L), cluster.partitions.get(0).nextSequences);
    }

    @Test
    @DisplayName("keeps its id and its order after a timeout")
    void timeout() throws Exception {
        Producer producer = producer(1, 1, epoch(1).withDeliveryTimeout(Duration.ofMillis(1_500)));
        cluster.script(new Step.Hold());

        QuorateException late = failure(producer.send(record("a")));
        cluster.node(1).breakSessions(cluster.notLeader(1, 1));
        get(producer.send(record("b")));

        assertFalse(late.isRetriable(), "a second send would double the record");
        assertEquals(List.of("a", "b"), cluster.values(0));
        assertEquals(Map.of(7L, 2L), cluster.partitions.get(0).nextSequences);
    }

    @Test
    @DisplayName("stops when the partition has forgotten it, since a fence would be forgotten too")
    void forgotten() throws Exception {
        Producer producer = producer(1, 1, epoch(1));
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.partitions.get(0).nextSequences.clear();
        }

        assertEquals(Kind.UNKNOWN_PRODUCER, failure(producer.send(record("b"))).kind());
        assertEquals(Kind.UNKNOWN_PRODUCER, failure(producer.send(record("c"))).kind());
    }
}
