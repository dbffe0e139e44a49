/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.base.CliException;
import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A temporary copy of a pipe, so that it can be read twice. The file has no name, so even a kill leaves nothing. */
final class Spool implements AutoCloseable {
    private final Path directory;
    private final FileChannel file;

    Spool(Path directory) {
        this.directory = directory;
        try {
            this.file = FileChannel.open(
                    Files.createTempFile(directory, "quorate-append-", null),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        } catch (IOException e) {
            throw failed(directory, e);
        }
    }

    private static CliException failed(Path directory, IOException cause) {
        return CliException.failed(
                "IO",
                "cannot keep a copy of the input in " + directory + ": " + TextFile.reasonOf(cause),
                "set TMPDIR to a directory with room, or name a file; --stream needs no copy");
    }

    /** Reads the pipe, and keeps all that is read. */
    InputStream filling(InputStream pipe) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = pipe.read(into, offset, length);
                keep(ByteBuffer.wrap(into, offset, Math.max(0, count)));
                return count;
            }

            @Override
            public void close() throws IOException {
                pipe.close();
            }
        };
    }

    private void keep(ByteBuffer bytes) {
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
        } catch (IOException e) {
            throw failed(directory, e);
        }
    }

    InputStream replay() throws IOException {
        return Channels.newInputStream(file.position(0));
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            throw failed(directory, e);
        }
    }
}
