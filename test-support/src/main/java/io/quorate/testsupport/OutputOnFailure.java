/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testsupport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Sends the output of tests and of their nodes to a file. When a test fails, it prints the last output of that test's class. */
final class OutputOnFailure implements TestExecutionListener, AutoCloseable {
    static final int MAX_PRINTED_BYTES = 64 << 10;

    private final Path file;

    /** The streams that the file replaces. Surefire may set its own until the first class starts. */
    private PrintStream out = System.out;

    private PrintStream err = System.err;
    private boolean isRedirected;
    private int runningClasses;

    /** The bytes before this position are printed, or come from classes that have ended. */
    private long position;

    OutputOnFailure(Path file) {
        this.file = file;
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (!TestTimes.isTopLevelClass(test) || runningClasses++ > 0) {
            return;
        }
        try {
            if (!isRedirected) {
                redirect();
            }
            position = Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The file stays open, because loggers keep the stream. It is no channel, which an interrupted writer would close. */
    private void redirect() throws IOException {
        Files.createDirectories(file.getParent());
        PrintStream toFile = new PrintStream(new FileOutputStream(file.toFile()), true, UTF_8);
        out = System.out;
        err = System.err;
        System.setOut(toFile);
        System.setErr(toFile);
        isRedirected = true;
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (TestTimes.isTopLevelClass(test)) {
            runningClasses--;
        }
        if (!isRedirected || result.getStatus() != TestExecutionResult.Status.FAILED) {
            return;
        }
        try (RandomAccessFile written = new RandomAccessFile(file.toFile(), "r")) {
            long end = written.length();
            byte[] last = new byte[(int) Math.min(end - position, MAX_PRINTED_BYTES)];
            written.seek(end - last.length);
            written.readFully(last);
            position = end;
            if (last.length > 0) {
                out.println("The output before \"" + test.getDisplayName() + "\" failed, from " + file + ":");
                out.println(new String(last, UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() {
        if (isRedirected) {
            System.setOut(out);
            System.setErr(err);
        }
    }
}
