/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The threads that call the handler of one run. With a parallelism of 1 there are none, and the caller does that. */
final class HandlerThreads {
    private static final AtomicInteger NUMBER = new AtomicInteger();

    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final @Nullable ExecutorService pool;

    HandlerThreads(int parallelism) {
        pool = parallelism == 1 ? null : Executors.newFixedThreadPool(parallelism, this::newThread);
    }

    private Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "quorate-handler-" + NUMBER.incrementAndGet());
        threads.add(thread);
        return thread;
    }

    void execute(Runnable call) {
        if (pool == null) {
            call.run();
        } else {
            pool.execute(call);
        }
    }

    boolean includeCurrent() {
        return threads.contains(Thread.currentThread());
    }

    boolean isAnyExiting() {
        return threads.stream().anyMatch(PollingLock::isExiting);
    }

    void interrupt() {
        threads.forEach(Thread::interrupt);
    }

    void close() {
        if (pool != null) {
            pool.shutdown();
        }
    }
}
