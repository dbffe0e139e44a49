/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import io.quorate.client.internal.producer.BatchingProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("While a partition accepts nothing")
class StuckPartitionTest extends ProducerFixture {
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(4);

    private Producer producer(int partitions) {
        return producer(
                3,
                partitions,
                ProducerConfig.DEFAULT.withDeliveryTimeout(DELIVERY_TIMEOUT).withStopAtFailure(false));
    }

    @Test
    @DisplayName("since it has no leader, records without a key go to the others, and none is lost")
    void withoutLeader() throws Exception {
        Producer producer = producer(3);
        cluster.elect(1, 0);

        Set<Integer> used = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            used.add(get(producer.send(record("v"))).partition());
        }

        assertEquals(Set.of(0, 2), used);
    }

    @Test
    @DisplayName("since it has lost its leader, records without a key go to the others until there is a new one")
    void leaderLost() throws Exception {
        Producer producer = producer(3);
        for (int i = 0; i < 3; i++) {
            get(producer.send(record("v")));
        }
        cluster.elect(1, 0);
        cluster.node(2).breakSessions(cluster.notLeader(0, 2));
        for (int i = 0; i < 20; i++) {
            assertTrue(get(producer.send(record("v"))).partition() != 1);
        }

        cluster.elect(1, 3);

        // The partition is tried again every few seconds.
        while (get(producer.send(record("v"))).partition() != 1) {
            Thread.onSpinWait();
        }
    }

    @Test
    @DisplayName("since its disks are full, records without a key go to the others")
    void diskFull() throws Exception {
        Producer producer = producer(2);
        get(producer.send(record("v")));
        cluster.script(new Step.Refuse(FakeCluster.refusal(
                Status.Code.RESOURCE_EXHAUSTED, "DISK_FULL", "no room", Map.of("full_nodes", "2"))));

        assertEquals(0, get(producer.send(record("v"))).partition());
        assertEquals(2, cluster.values(0).size());
    }

    @Test
    @DisplayName("since its leader changes, a refused record without a key does not get behind a later one")
    void keepsOrder() throws Exception {
        Producer producer = producer(2);
        get(producer.send(record("1")));
        get(producer.send(record("2")));
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> refused = producer.send(record("3"));
        int oldLeader = cluster.awaitReceived(3).getLast().nodeId();
        get(producer.send(record("4")));

        cluster.elect(0, 3);
        cluster.node(oldLeader).breakSessions(cluster.notLeader(3, 2));
        get(refused);

        assertEquals(List.of("2", "4"), cluster.values(1));
        assertEquals(List.of("1", "3"), cluster.values(0));
    }

    @Test
    @DisplayName("each record has its full delivery timeout, however old the records before it are")
    @MostlyWaits
    void ownTime() throws Exception {
        Producer producer = producer(1);
        cluster.elect(0, 0);
        ConcurrentLinkedQueue<Long> ages = new ConcurrentLinkedQueue<>();
        CompletableFuture<AppendResult> first = producer.send(record("first"));
        List<CompletableFuture<AppendResult>> others = new ArrayList<>();

        while (!isDoneWithin(first, 50)) {
            long sent = System.nanoTime();
            CompletableFuture<AppendResult> other = producer.send(record("v"));
            others.add(other);
            other.whenComplete((result, error) -> ages.add(System.nanoTime() - sent));
        }

        assertEquals(Outcome.NOT_APPLIED, failure(first).outcome());
        for (CompletableFuture<AppendResult> other : others) {
            failure(other);
        }
        for (long age : ages) {
            assertTrue(age >= DELIVERY_TIMEOUT.toNanos(), age / 1_000_000 + " ms");
        }
    }

    @Test
    @DisplayName("a record does not fail because the time of an earlier one is up")
    @MostlyWaits
    void youngerUnderWay() throws Exception {
        Producer producer = producer(1);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> first = producer.send(record("first"));
        cluster.awaitReceived(1);
        assertFalse(isDoneWithin(first, DELIVERY_TIMEOUT.toMillis() / 2));
        CompletableFuture<AppendResult> second = producer.send(record("second"));

        assertEquals(Outcome.UNKNOWN, failure(first).outcome());
        cluster.node(1).release();

        assertEquals(1, get(second).offset());
        assertEquals(List.of("first", "second"), cluster.values(0));
        assertEquals(0, ((BatchingProducer) producer).bufferedBytes());
    }

    @Test
    @DisplayName("the timeout of a record names the last refusal by the cluster")
    @MostlyWaits
    void lastRefusal() throws Exception {
        Producer producer = producer(1);
        for (int i = 0; i < 10_000; i++) {
            cluster.script(new Step.Refuse(FakeCluster.refusal(
                    Status.Code.RESOURCE_EXHAUSTED, "DISK_FULL", "node 2 has no room", Map.of("full_nodes", "2"))));
        }

        QuorateException error = failure(producer.send(record("v")));

        assertEquals("DEADLINE_EXCEEDED", error.reason());
        assertEquals(Outcome.NOT_APPLIED, error.outcome());
        assertTrue(error.getMessage().contains("DISK_FULL (node 2 has no room)"), error.getMessage());
        QuorateException refusal = error.lastRefusal().orElseThrow();
        assertEquals("DISK_FULL", refusal.reason());
        assertEquals("2", refusal.metadata().get("full_nodes"));
    }

    private static boolean isDoneWithin(CompletableFuture<?> future, long millis) throws Exception {
        try {
            future.get(millis, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            return true;
        }
    }
}
