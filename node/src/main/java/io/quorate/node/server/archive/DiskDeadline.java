/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.archive;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.text.TimeSpan;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Gives each operation of a disk a deadline. Nothing can end a call into a mount that hangs. So the call runs on another
 * thread, and the caller gives up with an {@link InterruptedIOException}.
 */
final class DiskDeadline {
    private final Duration limit;
    private final ThreadPoolExecutor threads =
            NodeArchive.pool("quorate-archive-disk", ArchiveSetup.UPLOAD_THREADS + ArchiveSetup.READ_THREADS);

    DiskDeadline(Duration limit) {
        this.limit = limit;
    }

    Disk on(Disk disk) {
        return timed(Disk.class, disk);
    }

    private <T> T timed(Class<T> type, T target) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, values) -> {
                    FutureTask<Object> call = new FutureTask<>(() -> method.invoke(target, values));
                    threads.execute(call);
                    try {
                        Object result = call.get(limit.toNanos(), TimeUnit.NANOSECONDS);
                        return result instanceof DiskFile file ? timed(DiskFile.class, file) : result;
                    } catch (ExecutionException failed) {
                        throw failed.getCause() instanceof InvocationTargetException thrown
                                ? thrown.getTargetException()
                                : failed;
                    } catch (TimeoutException | InterruptedException late) {
                        threads.remove(call);
                        if (late instanceof InterruptedException) {
                            Thread.currentThread().interrupt();
                        }
                        throw new InterruptedIOException(
                                "the file system has not answered within " + TimeSpan.format(limit));
                    }
                }));
    }
}
