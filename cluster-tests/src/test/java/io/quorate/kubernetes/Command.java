/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A command that has ended, and what it has printed. */
record Command(String line, int exitCode, String output, String errors) {
    /** The source tree. Tests run in the directory of their module. */
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    /** Runs a line of the shell in the root of the source tree. It has a low priority, as if it ran on another machine. */
    static Command run(String line) {
        try {
            Process process = new ProcessBuilder(List.of("nice", "bash", "-euo", "pipefail", "-c", line))
                    .directory(ROOT.toFile())
                    .start();
            process.getOutputStream().close();
            CompletableFuture<String> errors = CompletableFuture.supplyAsync(
                    () -> String.join("\n", process.errorReader(UTF_8).lines().toList()),
                    task -> new Thread(task).start());
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            return new Command(line, process.onExit().join().exitValue(), output, errors.join());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Asserts success, and returns the output. */
    String succeeded() {
        assertEquals(0, exitCode, this::toString);
        return output;
    }

    /** Asserts a failure whose message has these words. */
    void refused(String cause) {
        assertNotEquals(0, exitCode, this::toString);
        assertTrue((output + errors).contains(cause), () -> "expected \"" + cause + "\" of " + this);
    }

    @Override
    public String toString() {
        return "$ " + line + "\n" + output + errors + "\n";
    }
}
