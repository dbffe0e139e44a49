/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import io.quorate.cli.output.StandardOutput.NoReaderException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The input and output of a command. Standard output is buffered: call {@link #flush} when a user may be waiting for
 * it. Thread-safe.
 *
 * <p>All output passes this class, so that records, names and arguments cannot drive a terminal. Control characters are
 * {@linkplain EscapingOutput escaped} on standard error, and on standard output if that is a terminal.
 */
public final class Terminal {
    private static final int OUT_BUFFER_BYTES = 64 << 10;
    private static final String CLEAR_LINE = "\r\033[K";

    private final InputStream in;
    private final OutputStream out;
    private final PrintStream err;
    /** The same streams without escaping, for the command's own colours and line of progress. */
    private final OutputStream rawOut;

    private final PrintStream rawErr;
    private final boolean outIsTty;
    private final boolean errIsTty;
    private final boolean colour;
    private final String command;
    private int columns = Integer.MAX_VALUE;
    private boolean inIsTty;
    private boolean typed;
    private boolean broken;
    /** Guarded by {@code err}. */
    private boolean showsProgress;

    public Terminal(
            InputStream in, OutputStream out, PrintStream err, boolean outIsTty, boolean errIsTty, boolean colour) {
        this(in, out, err, outIsTty, errIsTty, colour, "quorate");
    }

    /** @param command the name by which this command was called */
    public Terminal(
            InputStream in,
            OutputStream out,
            PrintStream err,
            boolean outIsTty,
            boolean errIsTty,
            boolean colour,
            String command) {
        this.command = command;
        this.in = in;
        this.rawOut = new BufferedOutputStream(out, OUT_BUFFER_BYTES);
        this.out = outIsTty ? new EscapingOutput(rawOut) : rawOut;
        this.rawErr = err;
        this.err = new PrintStream(new EscapingOutput(new BufferedOutputStream(err)), true, StandardCharsets.UTF_8);
        this.outIsTty = outIsTty;
        this.errIsTty = errIsTty;
        this.colour = colour;
    }

    /**
     * The streams of this process. The launcher tells which of them are terminals: Java cannot ask for each stream.
     */
    public static Terminal ofProcess() {
        boolean outIsTty = Boolean.getBoolean("quorate.stdout.tty");
        String noColour = System.getenv("NO_COLOR");
        boolean colour = outIsTty && (noColour == null || noColour.isEmpty()) && !"dumb".equals(System.getenv("TERM"));
        Terminal terminal = new Terminal(
                new FileInputStream(FileDescriptor.in),
                new StandardOutput(),
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                outIsTty,
                Boolean.getBoolean("quorate.stderr.tty"),
                colour,
                System.getProperty("quorate.command", "quorate"));
        terminal.columns = Integer.getInteger("quorate.columns", Integer.MAX_VALUE);
        terminal.inIsTty = Boolean.getBoolean("quorate.stdin.tty");
        terminal.typed = terminal.inIsTty && outIsTty && terminal.errIsTty && !mayRunInScript();
        return terminal;
    }

    /**
     * A script that was started in a terminal passes its streams on. But a shell gives the terminal to the process group of
     * the command that was typed, and that is then the script. Under {@code ssh -t} or {@code docker exec -t} there is no
     * shell: the command leads its own session, and a script may be at the other end. Without Linux's {@code /proc}, each command may be a script's.
     */
    private static boolean mayRunInScript() {
        try {
            String stat = Files.readString(Path.of("/proc/self/stat"), StandardCharsets.ISO_8859_1);
            // Behind the name: state, parent, process group, session, terminal, and the terminal's process group.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            long self = ProcessHandle.current().pid();
            long foreground = Long.parseLong(fields[5]);
            return foreground > 0 && (foreground != self || Long.parseLong(fields[3]) == self);
        } catch (IOException notLinux) {
            return true;
        }
    }

    /** Makes this the terminal of a command that a person has typed. */
    public Terminal typed() {
        typed = true;
        return this;
    }

    /** Whether a person has typed this command and redirected nothing, and so can answer a question. */
    public boolean isTyped() {
        return typed;
    }

    public InputStream in() {
        return in;
    }

    /** Whether standard input is the keyboard. */
    public boolean inIsTty() {
        return inIsTty;
    }

    public boolean outIsTty() {
        return outIsTty;
    }

    public boolean errIsTty() {
        return errIsTty;
    }

    /** The width of the terminal in characters; a very large number if unknown. */
    public int columns() {
        return columns;
    }

    public boolean colour() {
        return colour;
    }

    /** Prints a sentence on standard output. Commands in it can be copied and typed. */
    public void say(String line) {
        println(withCommands(line));
    }

    /** Replaces every {@code quorate VERB} in the text by the name under which this command was called. */
    public String withCommands(String advice) {
        return TypedCommand.in(advice, command);
    }

    /** Prints a line on standard output, as UTF-8. */
    public synchronized void println(String line) {
        byte[] bytes = (line + "\n").getBytes(StandardCharsets.UTF_8);
        write(bytes, 0, bytes.length);
    }

    /**
     * Writes bytes to standard output. They stay unchanged unless that is a terminal.
     *
     * @throws ReaderGoneException if the reader of the output has gone
     */
    public synchronized void write(byte[] bytes, int offset, int length) {
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            throw failedWrite(e);
        }
    }

    public synchronized void write(int oneByte) {
        try {
            out.write(oneByte);
        } catch (IOException e) {
            throw failedWrite(e);
        }
    }

    /** Prints a verb's help with its colours. It must contain no text of users. */
    public synchronized void printHelp(String help) {
        writeUnescaped(help);
    }

    /** Empties the screen, if standard output is a terminal. */
    public synchronized void clearScreen() {
        if (outIsTty) {
            writeUnescaped("\033[H\033[J");
        }
    }

    private void writeUnescaped(String text) {
        flush();
        try {
            rawOut.write(text.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw failedWrite(e);
        }
    }

    public synchronized void flush() {
        if (broken) {
            return;
        }
        try {
            out.flush();
        } catch (IOException e) {
            throw failedWrite(e);
        }
    }

    /** Prints a line on standard error, at once. */
    public void error(String line) {
        synchronized (err) {
            showProgress("");
            for (String part : line.split("\n", -1)) {
                rawErr.println(EscapingOutput.escape(part));
            }
        }
    }

    /** Replaces the line of progress on standard error. An empty text removes it. */
    public void showProgress(String text) {
        synchronized (err) {
            if (showsProgress || !text.isEmpty()) {
                showsProgress = !text.isEmpty();
                rawErr.print(CLEAR_LINE + EscapingOutput.escape(text));
                rawErr.flush();
            }
        }
    }

    public PrintStream err() {
        return err;
    }

    /**
     * The reader of standard output has gone, as {@code head} does when it has enough. This is not an error, and needs
     * no message.
     */
    public static final class ReaderGoneException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        ReaderGoneException(IOException cause) {
            super(cause);
        }
    }

    private RuntimeException failedWrite(IOException e) {
        broken = true; // report the failure only once
        return e instanceof NoReaderException
                ? new ReaderGoneException(e)
                : new UncheckedIOException(new IOException("cannot write the output: " + e.getMessage(), e));
    }
}
