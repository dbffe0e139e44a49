/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.AbstractByteBuf;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.measure.Source;
import java.lang.reflect.Field;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Netty reports a leak only by chance, and in a later test. So this one looks at the buffers that its detector tracks. */
@Tag("sockets")
@DisplayName("A reader that is closed with unread responses")
@Isolated
@Timeout(120)
class FreedBuffersTest {
    enum Node {
        SENDS,
        HAS_FINISHED,
        HAS_DIED
    }

    private final ResourceLeakDetector.Level usual = ResourceLeakDetector.getLevel();

    /** It stays reachable, because the detector forgets a buffer that is collected. */
    private Source reader;

    @AfterEach
    void restore() {
        ResourceLeakDetector.setLevel(usual);
    }

    @ParameterizedTest(name = "it discards: {0}; the node {1}")
    @CsvSource({
        "false, SENDS",
        "false, HAS_FINISHED",
        "false, HAS_DIED",
        "true, SENDS",
        "true, HAS_FINISHED",
        "true, HAS_DIED"
    })
    @DisplayName("frees all buffers of its sockets")
    void freed(boolean discards, Node node) throws Exception {
        Set<?> open = openBuffers();
        Set<?> earlier;
        try (FakeCluster cluster = new FakeCluster(1, 1)) {
            fill(cluster, node != Node.HAS_FINISHED);
            earlier = Set.copyOf(open);
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
            ClientConfig config = ClientConfig.of(cluster.uri());
            reader = discards
                    ? Source.discarding(config, FakeCluster.TOPIC, 0, false)
                    : Source.decoding(config, FakeCluster.TOPIC, Set.of(0), false);
            while (reader.poll() == 0) {
                Thread.onSpinWait();
            }
            settle(cluster);
            if (node == Node.HAS_DIED) {
                cluster.node(1).kill();
                cluster.node(1).start();
                settle(cluster);
            }

            reader.close();
        }

        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!earlier.containsAll(open)) {
            assertTrue(
                    System.nanoTime() - deadline < 0,
                    () -> "not freed: "
                            + open.stream()
                                    .filter(buffer -> !earlier.contains(buffer))
                                    .findAny());
            // Pause between two checks: the detector cannot signal that it has changed.
            assertFalse(new Semaphore(0).tryAcquire(2, TimeUnit.MILLISECONDS));
        }
    }

    private static void fill(FakeCluster cluster, boolean endless) {
        try (QuorateClient client = QuorateClient.connect(cluster.uri())) {
            Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT);
            for (int batch = 0; batch < 3; batch++) {
                producer.send(LogRecord.of(new byte[200 << 10])).join();
            }
        }
        synchronized (cluster) {
            cluster.node(1).backlogBytes = endless ? Long.MAX_VALUE : 0;
        }
    }

    /** Makes round trips until the node sends no more, so that the reader's connection has taken all that it can. */
    private static void settle(FakeCluster cluster) {
        try (QuorateClient other = QuorateClient.connect(cluster.uri())) {
            long sent = 0;
            int quietTrips = 0;
            while (quietTrips < 20) {
                other.admin().tail(FakeCluster.TOPIC, 0);
                synchronized (cluster) {
                    quietTrips = sent == cluster.node(1).sentOfBacklog ? quietTrips + 1 : 0;
                    sent = cluster.node(1).sentOfBacklog;
                }
            }
        }
    }

    private static Set<?> openBuffers() throws ReflectiveOperationException {
        Field detector = AbstractByteBuf.class.getDeclaredField("leakDetector");
        Field tracked = ResourceLeakDetector.class.getDeclaredField("allLeaks");
        detector.setAccessible(true);
        tracked.setAccessible(true);
        return (Set<?>) tracked.get(detector.get(null));
    }
}
