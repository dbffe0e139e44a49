/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.live.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** A running driver of a client, in a process or a thread. */
public final class Driver implements AutoCloseable {
    public static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Duration MAX_PAUSE = Duration.ofMillis(300);

    /** A line of the output, and when it came. */
    public record Line(String text, long nanos) {}

    private final PrintStream input;
    private final Queue<Line> output = new ConcurrentLinkedQueue<>();
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private final Runnable kill;

    /** Completes when the driver has ended and all its output is read. */
    private final CompletableFuture<Integer> status;

    private Driver(OutputStream in, InputStream out, InputStream err, CompletableFuture<Integer> exit, Runnable kill) {
        this.input = new PrintStream(in, true, UTF_8);
        this.kill = kill;
        this.status = CompletableFuture.allOf(
                        read(out, text -> output.add(new Line(text, System.nanoTime()))), read(err, errors::add))
                .thenCompose(done -> exit);
    }

    public static Driver inProcess(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).start();
        return new Driver(
                process.getOutputStream(),
                process.getInputStream(),
                process.getErrorStream(),
                process.onExit().thenApply(Process::exitValue),
                () -> {
                    process.descendants().forEach(ProcessHandle::destroyForcibly);
                    process.destroyForcibly();
                });
    }

    /**
     * Runs a driver with the version of the Java client that a program has. That saves the start of a JVM.
     *
     * @param driver has a constructor for the arguments, the input and the output, and ends at an interrupt
     */
    public static Driver inThread(String program, Class<? extends Callable<?>> driver, List<String> arguments)
            throws IOException {
        ClassLoader loader = Programs.loader(program);
        Pipe in = Pipe.open();
        Pipe out = Pipe.open();
        Pipe err = Pipe.open();
        CompletableFuture<Integer> exit = new CompletableFuture<>();
        Thread thread = new Thread(() -> {
            try (InputStream lines = Channels.newInputStream(in.source());
                    PrintStream printed = printing(out);
                    PrintStream complaints = printing(err)) {
                try {
                    ((Callable<?>) loader.loadClass(driver.getName())
                                    .getConstructor(List.class, InputStream.class, PrintStream.class)
                                    .newInstance(arguments, lines, printed))
                            .call();
                    exit.complete(0);
                } catch (Exception | LinkageError failure) {
                    failure.printStackTrace(complaints);
                    exit.complete(1);
                }
            } catch (IOException failure) {
                exit.completeExceptionally(failure);
            }
        });
        thread.setContextClassLoader(loader);
        thread.setDaemon(true);
        thread.start();
        return new Driver(
                Channels.newOutputStream(in.sink()),
                Channels.newInputStream(out.source()),
                Channels.newInputStream(err.source()),
                exit,
                thread::interrupt);
    }

    private static PrintStream printing(Pipe pipe) {
        return new PrintStream(Channels.newOutputStream(pipe.sink()), true, UTF_8);
    }

    private static CompletableFuture<Void> read(InputStream stream, Consumer<String> sink) {
        return CompletableFuture.runAsync(
                () -> {
                    try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream, UTF_8))) {
                        lines.lines().forEach(sink);
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                },
                task -> new Thread(task, "driver-output").start());
    }

    void write(String lines) {
        input.print(lines);
    }

    /** Gives a command to the verb {@code administer}, and returns its answer. */
    public String ask(String command) {
        int before = output.size();
        write(command + "\n");
        await("it answers " + command, () -> output.size() > before);
        return output().get(before).text();
    }

    public List<Line> output() {
        return List.copyOf(output);
    }

    public String errors() {
        return String.join("\n", errors);
    }

    /** Waits for a condition that needs this driver. A failure has the driver's errors. */
    public void await(String what, Await.Condition condition) {
        long began = System.nanoTime();
        try {
            Await.until(what, LIMIT, () -> {
                // Many conditions read a whole topic or ask over HTTP. Asked too often, they cost more than the driver.
                awaitEnd(Math.min((System.nanoTime() - began) / 8, MAX_PAUSE.toNanos()));
                boolean ended = status.isDone();
                boolean holds = false;
                try {
                    holds = condition.holds();
                } finally {
                    assertFalse(ended && !holds, () -> "the driver has ended before " + what);
                }
                return holds;
            });
        } catch (AssertionError failure) {
            throw new AssertionError(failure.getMessage() + "\n" + errors(), failure);
        }
    }

    private void awaitEnd(long nanos) throws InterruptedException {
        try {
            status.get(nanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException ignored) {
            // The caller looks at the status.
        }
    }

    /** Ends the input, and returns the status with which the driver ends. */
    int end() {
        input.close();
        await("it ends", status::isDone);
        return status.join();
    }

    /** Ends the input. The driver must end without a failure. */
    public void finish() {
        assertEquals(0, end(), this::errors);
    }

    /** Sends SIGKILL to a process, or interrupts a thread. Waits until the driver has ended. */
    public void kill() {
        kill.run();
        await("it is dead", status::isDone);
    }

    @Override
    public void close() {
        kill.run();
        input.close();
    }
}
