/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bundle;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.quorate.cli.output.Terminal;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Writes a bundle part by part, so that no part stays in memory. The file gets its name only when it is whole, and only
 * its owner may read it. All methods throw {@link UncheckedIOException}.
 */
public final class BundleWriter implements AutoCloseable {
    private interface Content {
        void write() throws IOException;
    }

    private final Path file;
    private final Path unfinished;
    private final OutputStream out;
    private final ZipOutputStream zip;

    public BundleWriter(Path file) {
        this.file = file;
        try {
            unfinished = Files.createTempFile(file.toAbsolutePath().getParent(), "quorate-bundle", ".part");
            // For Ctrl-C.
            unfinished.toFile().deleteOnExit();
            out = Files.newOutputStream(unfinished);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        zip = new ZipOutputStream(new BufferedOutputStream(out));
    }

    public <M extends Message> void add(Part<M> part, M message) {
        entry(part.name(), () -> message.writeTo(zip));
    }

    /** Adds a text for people, as a terminal would show it: with tables, and with control characters escaped. */
    public void print(String name, Consumer<Terminal> text) {
        entry(name, () -> {
            PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
            Terminal terminal = new Terminal(InputStream.nullInputStream(), zip, nowhere, true, false, false);
            text.accept(terminal);
            terminal.flush();
        });
    }

    public void print(String name, String text) {
        print(name, terminal -> terminal.println(text.stripTrailing()));
    }

    public void print(String name, Message message) {
        print(name, TextFormat.printer().escapingNonAscii(false).printToString(message));
    }

    /** Fails if the file has appeared meanwhile. */
    public void finish(Manifest manifest) {
        print(Manifest.NAME, manifest.toJson());
        try {
            zip.close();
            Files.move(unfinished, file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void entry(String name, Content content) {
        try {
            zip.putNextEntry(new ZipEntry(name));
            content.write();
            zip.closeEntry();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deletes the file unless it was finished. */
    @Override
    public void close() {
        try {
            Files.deleteIfExists(unfinished);
            out.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
