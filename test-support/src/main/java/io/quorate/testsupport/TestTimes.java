/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testsupport;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.condition.OS;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Counts results, and writes a line for each test class: its seconds, its seconds of processor time, and its name. The processor
 * time is that of the whole JVM, so classes that run side by side count each other's.
 */
final class TestTimes implements TestExecutionListener {
    /** Linux reports times in hundredths of a second. */
    private static final int TICK_MILLIS = 10;

    private record Start(long nanos, Duration processor) {}

    private final Path file;
    private final Map<TestIdentifier, Start> running = new HashMap<>();
    private int passed;
    private int failed;
    private int skipped;

    TestTimes(Path file) {
        this.file = file;
    }

    /** The id of such a class has two segments: the engine and the class. */
    static boolean isTopLevelClass(TestIdentifier test) {
        return test.getUniqueIdObject().getSegments().size() == 2;
    }

    @Override
    public synchronized void executionSkipped(TestIdentifier test, String reason) {
        skipped++;
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (isTopLevelClass(test)) {
            running.put(test, new Start(System.nanoTime(), processorTime()));
        }
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        switch (result.getStatus()) {
            case SUCCESSFUL -> passed += test.isTest() ? 1 : 0;
            case FAILED -> failed++;
            case ABORTED -> skipped++;
        }
        Start start = running.remove(test);
        if (start == null) {
            return;
        }
        String line = String.format(
                Locale.ROOT,
                "%8.1f %8.1f  %s%n",
                (System.nanoTime() - start.nanos()) / 1e9,
                processorTime().minus(start.processor()).toMillis() / 1e3,
                test.getLegacyReportingName());
        try {
            Files.createDirectories(file.getParent());
            Files.writeString(file, line, CREATE, APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Empty if this JVM had no tests. */
    synchronized Optional<String> summary() {
        return passed + failed + skipped == 0
                ? Optional.empty()
                : Optional.of(passed + " passed, " + failed + " failed, " + skipped + " skipped");
    }

    /** On Linux this includes the child processes that have ended. */
    private static Duration processorTime() {
        Duration own = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        if (!OS.LINUX.isCurrentOs()) {
            return own;
        }
        try {
            // In proc(5), the program's name is field 2, and cutime and cstime are fields 16 and 17.
            String stat = Files.readString(Path.of("/proc/self/stat"));
            String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            return own.plusMillis(TICK_MILLIS * (Long.parseLong(afterName[13]) + Long.parseLong(afterName[14])));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
