/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Dialer;
import io.quorate.client.internal.net.HostAndPort;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Node 1 leads, and is watched. Each node counts its requests. */
@Tag("sockets")
@DisplayName("The watch over a leader")
@Timeout(120)
class LeaderWatchTest {
    private static final Duration SILENCE = Duration.ofMillis(100);

    private final FakeCluster nodes = new FakeCluster(3, 1);
    private final ClientLoop loop = new ClientLoop();
    private final ClientConfig config = ClientConfig.of(nodes.uri());
    private final Cluster view = new Cluster(loop, new Dialer(config), config);
    private final CompletableFuture<Void> replaced = new CompletableFuture<>();
    private final LoopTasks tasks = new LoopTasks(loop, replaced::completeExceptionally);
    private final LeaderWatch watch = loop.await(loop.call(() -> {
        NodeConnection first =
                view.connection(HostAndPort.parse(nodes.node(1).address()).toString());
        view.merge(nodes.describe(1), first, 0);
        return new LeaderWatch(view, FakeCluster.TOPIC, 0, tasks, SILENCE, SILENCE);
    }));

    private void start() {
        watch.start(1, 1, () -> replaced.complete(null));
    }

    @AfterEach
    void close() {
        loop.await(loop.call(() -> {
            view.close();
            return view;
        }));
        loop.shutdown();
        nodes.close();
    }

    /**
     * Gives {@code count} signs of life. The pause between them is half of the silence after which the other nodes are
     * asked.
     */
    private void giveSigns(int count, Runnable sign, CompletableFuture<List<String>> askedMeanwhile) {
        sign.run();
        if (count == 0) {
            askedMeanwhile.complete(List.copyOf(nodes.requests));
        } else {
            tasks.schedule(SILENCE.toNanos() / 2, () -> giveSigns(count - 1, sign, askedMeanwhile));
        }
    }

    @Test
    @DisplayName("asks no node as long as the leader gives signs of life, and then all nodes")
    void signsOfLife() throws Exception {
        CompletableFuture<List<String>> askedMeanwhile = new CompletableFuture<>();

        loop.execute(() -> {
            start();
            giveSigns(10, watch::stillLeads, askedMeanwhile);
        });

        assertEquals(List.of(), askedMeanwhile.get(60, TimeUnit.SECONDS));
        nodes.awaitRequests("DescribeTopic@1", 1);
        nodes.awaitRequests("DescribeTopic@2", 1);
        nodes.awaitRequests("DescribeTopic@3", 1);
        assertFalse(replaced.isDone());
    }

    @Test
    @DisplayName("replaces a silent leader by its successor")
    void successor() throws Exception {
        loop.execute(this::start);
        nodes.awaitRequests("DescribeTopic@2", 1);

        nodes.elect(0, 2);

        replaced.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("shares its questions with the watches of other partitions")
    void manyWatches() throws Exception {
        long start = System.nanoTime();
        loop.execute(() -> IntStream.range(0, 1_000)
                .forEach(i ->
                        new LeaderWatch(view, FakeCluster.TOPIC, 0, tasks, SILENCE, SILENCE).start(1, 1, () -> {})));

        nodes.awaitRequests("DescribeTopic@2", 8);

        assertTrue(System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(800), "one question in 100 ms");
    }
}
