/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.session;

import com.google.protobuf.ByteString;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Dialer;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.AppendResult;
import io.quorate.v1.AppendSessionBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A stream with several append sessions")
class SharedStreamTest {
    private final FakeCluster nodes = new FakeCluster(1, 2);
    private final ClientLoop loop = new ClientLoop();
    private final ClientConfig config = ClientConfig.of(nodes.uri());
    private final Cluster view = new Cluster(loop, new Dialer(config), config);
    private final AppendSessions sessions = new AppendSessions(loop);

    @AfterEach
    void close() {
        loop.execute(view::close);
        loop.shutdown();
        nodes.close();
    }

    /** Without signs, each lane that waits at a busy node would ask all nodes for a successor. */
    @Test
    @DisplayName("takes the results on one lane as signs of life for all, whether they wait or were just served")
    void signsOfLife() throws Exception {
        try (QuorateClient client = QuorateClient.connect(config)) {
            client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT)
                    .send(LogRecord.of(new byte[1]))
                    .join();
        }
        ByteString batch = nodes.awaitReceived(1).get(0).bytes();
        Lane waiting = new Lane(batch);
        Lane served = new Lane(batch);

        nodes.script(new FakeCluster.Step.Hold());
        loop.execute(() -> waiting.open(0));
        nodes.awaitReceived(2);
        loop.execute(() -> served.open(1));

        waiting.signed.get(60, TimeUnit.SECONDS);
        served.signed.get(60, TimeUnit.SECONDS);
    }

    /** Sends its batch again after each result. */
    private final class Lane implements AppendSession.Listener {
        final CompletableFuture<Void> signed = new CompletableFuture<>();
        private final LoopTasks tasks = new LoopTasks(loop, signed::completeExceptionally);
        private final AppendSessionBatch batch;

        Lane(ByteString bytes) {
            batch = AppendSessionBatch.newBuilder().setBatch(bytes).build();
        }

        void open(int partition) {
            Cluster.Target leader =
                    new Cluster.Target(view.connection(nodes.node(1).address()), 0, 0);
            sessions.open(leader, FakeCluster.TOPIC, partition, this);
        }

        @Override
        public LoopTasks tasks() {
            return tasks;
        }

        @Override
        public void onOpened(AppendSession session) {
            session.send(batch);
        }

        @Override
        public void onResult(AppendSession session, AppendResult result) {
            tasks.schedule(TimeUnit.MILLISECONDS.toNanos(20), () -> session.send(batch));
        }

        @Override
        public void onSignOfLife(AppendSession session) {
            signed.complete(null);
        }

        @Override
        public void onNodeSilent() {}

        @Override
        public void onEnded(AppendSession session, Failure failure) {
            signed.completeExceptionally(new AssertionError(failure));
        }
    }
}
