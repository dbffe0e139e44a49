/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A running process whose output a test can wait for. Every wait can be interrupted by the test's time limit. */
final class Program implements AutoCloseable {
    private final Process process;
    private final Path errors;

    /** The lines of the standard output; an empty element ends them. */
    private final BlockingQueue<Optional<String>> lines = new LinkedBlockingQueue<>();

    Program(List<String> command) throws IOException {
        this(command, Map.of());
    }

    Program(List<String> command, Map<String, String> environment) throws IOException {
        errors = Files.createTempFile("quorate-example-", ".err");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
        // The nodes are on this machine, but curl and gRPC would ask a configured proxy for them.
        builder.environment().put("no_proxy", "127.0.0.1");
        builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
        builder.environment().putAll(environment);
        process = builder.start();
        Thread collector = new Thread(this::collect, "output of " + command);
        collector.setDaemon(true);
        collector.start();
    }

    private void collect() {
        try {
            process.inputReader(UTF_8).lines().forEach(line -> lines.add(Optional.of(line)));
        } catch (UncheckedIOException closed) {
            // The test has ended the process.
        }
        lines.add(Optional.empty());
    }

    void type(byte[] input) throws IOException {
        process.getOutputStream().write(input);
        process.getOutputStream().flush();
    }

    List<String> nextLines(int count) throws IOException, InterruptedException {
        List<String> taken = new ArrayList<>();
        while (taken.size() < count) {
            Optional<String> line = lines.poll(60, TimeUnit.SECONDS);
            if (line == null || line.isEmpty()) {
                throw new AssertionError("only " + taken.size() + " of " + count + " lines; errors: " + errors());
            }
            taken.add(line.get());
        }
        return taken;
    }

    /** Sends a signal, such as {@code STOP}. */
    void signal(String name) throws IOException, InterruptedException {
        try (Program kill = new Program(List.of("bash", "-c", "kill -" + name + " " + process.pid()))) {
            kill.succeed();
        }
    }

    /** Fails if the program prints another line, or does not end its output. */
    void assertNoFurtherLine() throws InterruptedException {
        assertEquals(Optional.empty(), lines.poll(60, TimeUnit.SECONDS));
    }

    /** Ends the input, and returns the exit code. */
    int finish() throws IOException, InterruptedException {
        try {
            process.getOutputStream().close();
        } catch (IOException ended) {
            // The program has not waited for all of its input.
        }
        return process.waitFor();
    }

    /** Ends the input, expects success, and returns the rest of the output. */
    List<String> succeed() throws IOException, InterruptedException {
        assertEquals(0, finish(), errors());
        List<String> rest = new ArrayList<>();
        for (Optional<String> line = lines.take(); line.isPresent(); line = lines.take()) {
            rest.add(line.get());
        }
        return rest;
    }

    String errors() throws IOException {
        return new String(Files.readAllBytes(errors), UTF_8);
    }

    @Override
    public void close() throws IOException {
        List<ProcessHandle> children = process.descendants().toList();
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
        Files.delete(errors);
    }
}
