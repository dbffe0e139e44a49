/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.archive;

import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.ReadOnlyBucket;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The bucket of a server, and the threads that wait for it. Neither a start nor a stop waits for the bucket. */
public final class NodeArchive implements AutoCloseable {
    private final ThreadPoolExecutor uploads;
    private final ThreadPoolExecutor reads;
    private final ArchiveSetup setup;

    /**
     * @param onUncaught receives the exception of a task
     */
    public NodeArchive(ArchiveConfig config, String threadPrefix, Bucket bucket, Consumer<Throwable> onUncaught) {
        this.uploads = pool(threadPrefix + "archive", ArchiveSetup.UPLOAD_THREADS);
        this.reads = pool(threadPrefix + "cold", ArchiveSetup.READ_THREADS);
        this.setup = new ArchiveSetup(
                // The compactor knows a rehearsal by this type.
                bucket instanceof ReadOnlyBucket ? bucket : new LargeCopies(bucket),
                reporting(uploads, onUncaught),
                reporting(reads, onUncaught),
                config.interval().toMillis(),
                config.keep().toMillis(),
                config.checks());
    }

    /** The threads start on demand, end when they are idle, and do not keep the process alive. */
    static ThreadPoolExecutor pool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static Executor reporting(ThreadPoolExecutor pool, Consumer<Throwable> onUncaught) {
        return task -> pool.execute(() -> {
            Thread.currentThread().setUncaughtExceptionHandler((ended, bug) -> {
                // Work that outlives the node finds no loop for its result.
                if (!pool.isShutdown()) {
                    onUncaught.accept(bug);
                }
            });
            task.run();
        });
    }

    public ArchiveSetup setup() {
        return setup;
    }

    /** Drops the work that has not begun. The rest is not interrupted, because that would close the files of a log. */
    @Override
    public void close() {
        for (ThreadPoolExecutor pool : List.of(uploads, reads)) {
            pool.shutdown();
            pool.getQueue().clear();
        }
        setup.bucket().close();
    }
}
