/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Terminal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A process that runs the verbs of {@link ReadersCommand}, each in a thread. Its argument is a named pipe. Each line in the pipe
 * names the directory of one call:
 *
 * <ol>
 *   <li>The script writes the files {@code arguments}, {@code environment} and {@code in}.
 *   <li>The verb writes the files {@code out} and {@code err}.
 *   <li>The script reads the exit code from the named pipe {@code status}.
 * </ol>
 */
final class SharedJvm {
    private SharedJvm() {}

    public static void main(String[] arguments) throws IOException {
        // If the test's JVM is killed, this one must not stay behind.
        ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> System.exit(0));
        // A pipe that is also open for writing does not end when a script closes it.
        try (RandomAccessFile requests = new RandomAccessFile(arguments[0], "rw")) {
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                Path call = Path.of(line);
                new Thread(() -> answer(call)).start();
            }
        }
    }

    private static void answer(Path call) {
        try {
            Files.writeString(call.resolve("status"), run(call) + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static int run(Path call) throws IOException {
        List<String> words = wordsOf(call.resolve("arguments"));
        Map<String, String> environment = wordsOf(call.resolve("environment")).stream()
                .map(variable -> variable.split("=", 2))
                .collect(Collectors.toMap(variable -> variable[0], variable -> variable[1]));
        try (InputStream in = Files.newInputStream(call.resolve("in"));
                OutputStream out = Files.newOutputStream(call.resolve("out"));
                PrintStream err = new PrintStream(Files.newOutputStream(call.resolve("err")), true, UTF_8)) {
            Terminal terminal = new Terminal(in, out, err, false, false, false);
            try {
                return Main.run(
                        new CliContext(terminal, environment, Path.of(words.get(0))),
                        words.stream().skip(1).toArray(String[]::new));
            } catch (RuntimeException | Error bug) {
                bug.printStackTrace(err);
                return ExitCode.FAILED;
            }
        }
    }

    /** Each word ends with a zero byte. */
    private static List<String> wordsOf(Path file) throws IOException {
        List<String> words = List.of(new String(Files.readAllBytes(file), UTF_8).split("\0", -1));
        return words.subList(0, words.size() - 1);
    }
}
