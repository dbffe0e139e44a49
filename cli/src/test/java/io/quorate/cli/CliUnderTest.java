/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.StandardOutput.NoReaderException;
import io.quorate.cli.output.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs commands in this process, and captures their output. */
final class CliUnderTest {
    private final Path workingDirectory;
    private final Map<String, String> environment;
    private Supplier<InputStream> input = InputStream::nullInputStream;
    private Supplier<ByteArrayOutputStream> errors = ByteArrayOutputStream::new;
    private boolean errorsOnTerminal;
    private boolean onTerminal;
    private boolean typed;

    CliUnderTest(Path workingDirectory, Map<String, String> environment) {
        this.workingDirectory = workingDirectory;
        this.environment = environment;
    }

    /** The result of a command. */
    record Ran(int exitCode, String out, String err) {}

    CliUnderTest withInput(String text) {
        input = () -> new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return this;
    }

    CliUnderTest withInput(InputStream stream) {
        input = () -> stream;
        return this;
    }

    /** Lets a test see standard error while the command runs. */
    CliUnderTest withErrorsOnTerminal(ByteArrayOutputStream shown) {
        errors = () -> shown;
        errorsOnTerminal = true;
        return this;
    }

    CliUnderTest onTerminal() {
        onTerminal = true;
        return this;
    }

    /** A person types the command, and gives this answer to a question. */
    CliUnderTest typed(String answer) {
        typed = true;
        return withInput(answer);
    }

    /** Answers each question with what the supplier gives at that moment. */
    CliUnderTest typed(Supplier<String> answers) {
        typed = true;
        input = () -> new InputStream() {
            private InputStream line = InputStream.nullInputStream();

            @Override
            public int read() throws IOException {
                if (line.available() == 0) {
                    line = new ByteArrayInputStream((answers.get() + "\n").getBytes(StandardCharsets.UTF_8));
                }
                return line.read();
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                into[offset] = (byte) read();
                return 1;
            }
        };
        return this;
    }

    Ran run(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        return run(out, arguments);
    }

    /** Runs a command whose output has no reader from the start. */
    Ran runWithoutReader(String... arguments) {
        OutputStream gone = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new NoReaderException(null);
            }
        };
        return run(gone, arguments);
    }

    /** Runs a command that writes to this stream. */
    Ran run(OutputStream out, String... arguments) {
        ByteArrayOutputStream err = errors.get();
        Terminal terminal = new Terminal(
                input.get(),
                out,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                onTerminal,
                errorsOnTerminal,
                false);
        int exitCode =
                Main.run(new CliContext(typed ? terminal.typed() : terminal, environment, workingDirectory), arguments);
        return new Ran(exitCode, printed(out), err.toString(StandardCharsets.UTF_8));
    }

    private static String printed(OutputStream out) {
        return out instanceof ByteArrayOutputStream bytes ? bytes.toString(StandardCharsets.UTF_8) : "";
    }

    /** Runs the first command between backticks in a message, split as by a shell. */
    Ran follow(String message) {
        Matcher command = Pattern.compile("`quorate ([^`]+)`").matcher(message);
        assertTrue(command.find(), message);
        return run(Pattern.compile("'([^']*)'|\\S+")
                .matcher(command.group(1))
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .toArray(String[]::new));
    }
}
