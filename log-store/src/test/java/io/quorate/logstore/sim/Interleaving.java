/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.sim;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Optional;

/**
 * Runs two threads on one disk in a deterministic order. The second thread starts just before a chosen disk change of
 * the first. It runs until it is done or waits for a lock of the first thread. It gets another turn before each further
 * change of the first thread. It changes the disk only while the first thread is paused.
 */
public final class Interleaving {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Thread first = Thread.currentThread();
    private final Thread second;
    private int changesBefore;
    private volatile boolean isFirstPaused;
    private volatile Optional<Throwable> failure = Optional.empty();

    private Interleaving(Runnable beside, int change) {
        this.second = new Thread(() -> runSecond(beside), "beside");
        this.changesBefore = change - 1;
    }

    /**
     * Runs both tasks and waits for them.
     *
     * @param work the task of the calling thread
     * @param change the number of the disk change of {@code work} before which {@code beside} starts, from 1. If
     *     {@code work} makes fewer changes, {@code beside} runs after it
     * @throws SimulatedCrash if the power fails in either task
     */
    public static void run(SimulatedDisk disk, Runnable work, int change, Runnable beside) {
        Interleaving both = new Interleaving(beside, change);
        disk.beforeEachChange(both::beforeChange);
        try {
            work.run();
            both.letSecondGo();
        } finally {
            both.isFirstPaused = true;
            disk.beforeEachChange(() -> {});
            both.finish();
        }
    }

    private void runSecond(Runnable beside) {
        try {
            beside.run();
        } catch (RuntimeException | Error thrown) {
            failure = Optional.of(thrown);
        }
    }

    private void beforeChange() {
        if (Thread.currentThread() == second) {
            while (!isFirstPaused && !waits(first, second)) {
                pause();
            }
        } else if (changesBefore > 0) {
            changesBefore--;
        } else {
            letSecondGo();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // Yielding only saves processor time; the order does not depend on it.
    private static void pause() {
        Thread.yield();
    }

    private void letSecondGo() {
        if (second.getState() == Thread.State.NEW) {
            second.start();
        }
        isFirstPaused = true;
        while (second.isAlive() && !waits(second, first)) {
            pause();
        }
        isFirstPaused = false;
    }

    /** Whether {@code one} waits for a lock that {@code other} holds. */
    private static boolean waits(Thread one, Thread other) {
        if (one.getState() != Thread.State.BLOCKED) {
            return false;
        }
        ThreadInfo now = THREADS.getThreadInfo(one.threadId());
        return now != null && now.getLockOwnerId() == other.threadId();
    }

    /** Waits for the second thread, and rethrows its failure. */
    private void finish() {
        try {
            second.join();
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted while another thread was at work", e);
        }
        if (failure.isPresent()) {
            if (failure.get() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) failure.get();
        }
    }
}
