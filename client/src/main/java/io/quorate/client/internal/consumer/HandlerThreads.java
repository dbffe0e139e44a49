/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The threads that call the handler of one run. */
public final class HandlerThreads {
    private static final AtomicInteger NUMBER = new AtomicInteger();

    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final @Nullable ExecutorService pool;

    /** With a parallelism of 1 there are no threads, and the caller calls the handler. */
    HandlerThreads(int parallelism) {
        this(parallelism, parallelism > 1);
    }

    private HandlerThreads(int parallelism, boolean pooled) {
        pool = pooled ? Executors.newFixedThreadPool(parallelism, this::newThread) : null;
    }

    /** Never calls the handler on the caller's thread. */
    public static HandlerThreads pooled(int parallelism) {
        return new HandlerThreads(parallelism, true);
    }

    private Thread newThread(Runnable work) {
        Thread thread = new Thread(work, "quorate-handler-" + NUMBER.incrementAndGet());
        threads.add(thread);
        return thread;
    }

    public void execute(Runnable call) {
        if (pool == null) {
            call.run();
        } else {
            pool.execute(call);
        }
    }

    public boolean includeCurrent() {
        return threads.contains(Thread.currentThread());
    }

    public boolean isAnyExiting() {
        return threads.stream().anyMatch(PollingLock::isExiting);
    }

    void interrupt() {
        threads.forEach(Thread::interrupt);
    }

    public void close() {
        if (pool != null) {
            pool.shutdown();
        }
    }
}
