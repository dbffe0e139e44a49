/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.output.Terminal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A new directory that only its owner can read. It is deleted at the end, also after Ctrl-C or SIGTERM. */
final class Scratch implements AutoCloseable {
    /** After a signal, the work gets this long to stop writing. Docker kills a process after ten seconds. */
    private static final long STOP_SECONDS = 5;

    private final Path path;
    private final Terminal terminal;
    private final Thread atSignal;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** @param stop makes the work end soon, and close this */
    Scratch(Path parent, Terminal terminal, Runnable stop) throws IOException {
        this.path = Files.createTempDirectory(parent, "quorate-rehearsal-");
        this.terminal = terminal;
        this.atSignal = new Thread(
                () -> {
                    stop.run();
                    if (!closed.completeOnTimeout(false, STOP_SECONDS, TimeUnit.SECONDS)
                            .join()) {
                        delete();
                    }
                },
                "quorate-scratch");
        Runtime.getRuntime().addShutdownHook(atSignal);
    }

    Path path() {
        return path;
    }

    private synchronized void delete() {
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException | UncheckedIOException left) {
            terminal.error("warning: " + path + " may be left, with restored records; delete it: " + left.getMessage());
        }
    }

    @Override
    public void close() {
        delete();
        closed.complete(true);
        try {
            Runtime.getRuntime().removeShutdownHook(atSignal);
        } catch (IllegalStateException exiting) {
            // The hook runs, and has nothing left to do.
        }
    }
}
