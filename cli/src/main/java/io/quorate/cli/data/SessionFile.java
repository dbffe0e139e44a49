/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.client.QuorateException;
import io.quorate.client.Session;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --session}, which carries a session token from one command to the next. */
public final class SessionFile {
    /** More than any token has, so that a wrong file is refused without being read whole. */
    private static final int MAX_BYTES = 8 << 10;

    @Option(
            names = "--session",
            paramLabel = "FILE",
            description =
                    "Keep a session token in this file, which is created if necessary. A read sees everything that"
                            + " earlier commands with the file have appended or read, at any replica.")
    private @Nullable Path file;

    public boolean isGiven() {
        return file != null;
    }

    /** Takes over the token in the file, does the work, and saves the token even if the work fails or is interrupted. */
    public void keep(Session session, Runnable work) {
        Path path = file;
        if (path == null) {
            work.run();
            return;
        }
        exchange(path, session);
        Thread atSignal = new Thread(() -> exchange(path, session), "quorate-session");
        Runtime.getRuntime().addShutdownHook(atSignal);
        try {
            work.run();
        } finally {
            exchange(path, session);
            try {
                Runtime.getRuntime().removeShutdownHook(atSignal);
            } catch (IllegalStateException shuttingDown) {
                // The hook saves the same token once more.
            }
        }
    }

    /** Merges file and session under a lock, because other commands may use the file at the same time. */
    private static synchronized void exchange(Path path, Session session) {
        try (FileChannel channel = FileChannel.open(path, CREATE, READ, WRITE)) {
            channel.lock();
            session.merge(new String(Channels.newInputStream(channel).readNBytes(MAX_BYTES), US_ASCII).strip());
            ByteBuffer text = US_ASCII.encode(session.token() + "\n");
            while (text.hasRemaining()) {
                channel.write(text, text.position());
            }
            channel.truncate(text.limit());
        } catch (QuorateException e) {
            throw new CliException(
                    ExitCode.ofReason(e.reason()),
                    e.reason(),
                    "--session " + path + ": " + e.getMessage(),
                    "name another file to start a new session",
                    e);
        } catch (IOException e) {
            throw CliException.usage(
                    "--session " + path + ": " + CliException.describe(e), "name a file that you may read and write");
        }
    }
}
