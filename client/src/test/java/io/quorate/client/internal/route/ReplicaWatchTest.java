/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import static java.nio.charset.StandardCharsets.UTF_8;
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
import io.quorate.wire.RecordBatchBuilder;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Node 3 is watched. Each node counts its requests. */
@Tag("sockets")
@DisplayName("The watch over a replica")
@Timeout(120)
class ReplicaWatchTest {
    private static final int ROUNDS = 5;

    private final FakeCluster nodes = new FakeCluster(3, 1);
    private final ClientLoop loop = new ClientLoop();
    private final ClientConfig config = ClientConfig.of(nodes.uri());
    private final Cluster view = new Cluster(loop, new Dialer(config), config);
    private final AtomicLong nextOffset = new AtomicLong();
    private final CompletableFuture<Void> left = new CompletableFuture<>();

    @BeforeEach
    void describe() {
        append();
        nextOffset.set(1);
        loop.await(loop.call(() -> {
            NodeConnection first =
                    view.connection(HostAndPort.parse(nodes.node(1).address()).toString());
            view.merge(nodes.describe(1), first, 0);
            return first;
        }));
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

    private void append() {
        RecordBatchBuilder batch = new RecordBatchBuilder(10);
        batch.append(5, null, "x".getBytes(UTF_8));
        nodes.append(0, batch.buildView(7, 0, nodes.partitions.get(0).nextOffset));
    }

    private void watch() {
        loop.execute(() -> {
            LoopTasks tasks = new LoopTasks(loop, left::completeExceptionally);
            Cluster.Target target = new Cluster.Target(view.node(3).orElseThrow(), 1, 0);
            new ReplicaWatch(view, FakeCluster.TOPIC, 0, tasks, Duration.ofMillis(10), nextOffset::get)
                    .start(target, () -> left.complete(null));
        });
    }

    @Test
    @DisplayName("keeps a replica that has nothing to send")
    void idle() throws Exception {
        watch();

        nodes.awaitRequests("GetTail@3", ROUNDS);

        assertFalse(left.isDone());
        assertTrue(nodes.requests.contains("GetTail@1"));
        assertTrue(nodes.requests.contains("GetTail@2"));
    }

    @Test
    @DisplayName("keeps a replica that has all records and is slow to send them")
    void slow() throws Exception {
        append();
        watch();

        nodes.awaitRequests("GetTail@3", ROUNDS);

        assertFalse(left.isDone());
        assertEquals(1, nextOffset.get());
    }

    @Test
    @DisplayName("leaves a replica that lacks records of another one for more than a moment")
    void cutOff() throws Exception {
        nodes.node(3).laggingTail = 1;
        append();
        watch();

        left.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("leaves a replica that has all records, but lacks the end of their transaction")
    void lacksOutcome() throws Exception {
        nodes.node(3).stableOffset = 1;
        append();

        watch();

        left.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("leaves a replica that does not answer")
    void hangs() throws Exception {
        nodes.node(3).mute = true;
        watch();

        left.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("leaves a replica that cannot be reached")
    void gone() throws Exception {
        nodes.node(3).kill();
        watch();

        left.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("keeps its replica when only others do not answer")
    void othersHang() throws Exception {
        nodes.node(1).mute = true;
        nodes.node(2).kill();
        watch();

        nodes.awaitRequests("GetTail@3", 2);

        assertFalse(left.isDone());
    }
}
