/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Flushes one block of a file of its own ten times a second, beside a measurement. If such a flush takes as long as a
 * pause of the cluster, then the machine has stalled.
 */
public final class FlushProbe implements AutoCloseable {
    private static final int BLOCK_BYTES = 4096;
    private static final long INTERVAL_MILLIS = 100;

    private final CountDownLatch stopped = new CountDownLatch(1);
    private final CompletableFuture<Long> longestNanos = new CompletableFuture<>();

    private FlushProbe() {}

    /** @param directory on the disk of the nodes */
    public static FlushProbe start(Path directory) throws IOException {
        Path path = Files.createTempFile(directory, "flush-probe", null);
        FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
        try {
            flush(file); // allocates the block, which takes longer than writing it again
        } catch (IOException e) {
            file.close();
            throw e;
        }
        FlushProbe probe = new FlushProbe();
        Thread thread = new Thread(() -> probe.run(file), "quorate-bench-probe");
        thread.setDaemon(true);
        thread.start();
        return probe;
    }

    private void run(FileChannel file) {
        long longest = 0;
        try (file) {
            do {
                long start = System.nanoTime();
                flush(file);
                longest = Math.max(longest, System.nanoTime() - start);
            } while (!stopped.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
        } catch (IOException e) {
            longestNanos.completeExceptionally(new UncheckedIOException(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        longestNanos.complete(longest);
    }

    private static void flush(FileChannel file) throws IOException {
        file.write(ByteBuffer.allocate(BLOCK_BYTES), 0);
        file.force(false);
    }

    /** Stops the probe, waits for a flush that is under way, and returns the time of the longest one. */
    public long longestNanos() {
        close();
        return longestNanos.join();
    }

    @Override
    public void close() {
        stopped.countDown();
    }
}
