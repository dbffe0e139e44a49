/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.logstore.io.NioDisk;
import io.quorate.node.NodeRuntime;
import io.quorate.node.api.NodeApi;
import io.quorate.node.cluster.security.SecuritySetup;
import io.quorate.node.cluster.setup.NodeSettings;
import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.ReadOnlyBucket;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.node.server.archive.NodeArchive;
import io.quorate.node.server.features.Plugins;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs the only node of a cluster in this process, cut off from everything. It opens no port, has no way to peers or issuers, and
 * can only read its bucket. Its caller stands behind the door, and so needs no login.
 */
public final class IsolatedNode implements AutoCloseable {
    public static final int ID = 1;

    private static final String THREADS = "quorate-isolated-";
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(5);

    private final NettyEventLoop loop;
    private final Workers workers;
    private final NodeArchive archive;
    private final NodeRuntime runtime;

    /** Event loop only. */
    private boolean isStarted;

    /**
     * Begins to start the node, with the default configuration.
     *
     * @param bucket is closed with the node
     * @param onFatal hears on any thread that the node has failed, also at its start. Requests may then get no answer
     */
    public IsolatedNode(
            Path directory, String clusterId, ArchiveConfig config, Bucket bucket, Consumer<Throwable> onFatal) {
        NodeSettings settings = NodeConfigLoader.load(
                        Optional.empty(),
                        Map.of(),
                        List.of(
                                "cluster.id=" + clusterId,
                                // The registry stores an address, which nobody dials.
                                "cluster.nodes=" + ID + "@127.0.0.1:1",
                                "node.id=" + ID,
                                "node.join=false",
                                "data.dir=" + directory,
                                "log.zero_ahead_bytes=0"))
                .settings()
                .with(OpenFiles.room());
        loop = new NettyEventLoop(THREADS + "loop", onFatal);
        workers = Workers.named(THREADS, 0, onFatal);
        archive = new NodeArchive(config, THREADS, new ReadOnlyBucket(bucket), onFatal);
        runtime = new NodeRuntime(
                settings,
                new NodeRuntime.Seams(
                        loop,
                        new NioDisk(),
                        directory,
                        workers.flush(),
                        workers.reading(),
                        workers.background(),
                        workers.files(),
                        new NoPeers(),
                        new Prng(new SecureRandom().nextLong()),
                        ReplicaObserver.NONE,
                        onFatal,
                        PartitionLog::new,
                        UnaryOperator.identity()),
                SecuritySetup.NONE,
                Plugins.ALL);
        runtime.archiveInto(archive.setup());
        loop.execute(() -> {
            runtime.start();
            isStarted = true;
        });
    }

    /** Runs a request on the node's event loop. Any thread. */
    public void execute(Consumer<NodeApi> request) {
        loop.execute(() -> {
            if (isStarted) {
                request.accept(runtime.api());
            }
        });
    }

    @Override
    public void close() {
        CountDownLatch stopped = new CountDownLatch(1);
        loop.execute(() -> {
            if (isStarted) {
                runtime.stop(stopped::countDown);
            } else {
                stopped.countDown();
            }
        });
        try (archive) {
            stopped.await(STEP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
            for (WorkerThread worker : workers.all()) {
                worker.close(STEP_TIMEOUT);
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        }
        loop.close(STEP_TIMEOUT);
    }

    private static final class NoPeers implements Transport {
        @Override
        public void start(Receiver receiver) {}

        @Override
        public void reach(NodeId peer, String address) {}

        @Override
        public void forget(NodeId peer) {}

        @Override
        public void send(NodeId to, PeerMessage message) {}

        @Override
        public void close() {}
    }
}
