/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisplayName("Processor times")
class ProcessorTimesTest {
    private static final List<ProcessHandle> SELF = List.of(ProcessHandle.current());
    private static final String NAME = "a) b (c";

    @Test
    @EnabledOnOs(OS.LINUX)
    @DisplayName("of a thread agree with the JVM's own count, even if its name has brackets")
    void thread() {
        CompletableFuture.runAsync(ProcessorTimesTest::compareWithJvm, work -> new Thread(work, NAME).start())
                .join();
    }

    private static void compareWithJvm() {
        ThreadMXBean jvm = ManagementFactory.getThreadMXBean();
        spinUntil(100_000_000);
        long earliest = jvm.getCurrentThreadCpuTime();
        ProcessorTimes begin = ProcessorTimes.now(SELF);
        spinUntil(jvm.getCurrentThreadCpuTime() + 200_000_000);
        ProcessorTimes end = ProcessorTimes.now(SELF);
        double atMost = (jvm.getCurrentThreadCpuTime() - earliest) / 1e9;

        double seconds = end.since(begin).orElseThrow().threads().stream()
                .filter(thread -> thread.name().equals(NAME))
                .findFirst()
                .orElseThrow()
                .seconds();

        // Linux rounds user and system time down to 10 ms, and may be a tick behind.
        assertTrue(seconds > 0.2 - 0.05 && seconds < atMost + 0.05, seconds + " s, and the JVM has " + atMost);
    }

    private static void spinUntil(long cpuNanos) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        while (threads.getCurrentThreadCpuTime() < cpuNanos) {
            Thread.onSpinWait();
        }
    }

    @Test
    @DisplayName("are unknown if a process has started in between")
    void otherProcesses() {
        assertEquals(Optional.empty(), ProcessorTimes.now(SELF).since(ProcessorTimes.now(List.of())));
    }
}
