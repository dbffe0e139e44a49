/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads a file with one password or token. No message quotes its content. */
final class SecretFile {
    /** In base64 this still fits into the 8 KiB that a node accepts for headers. */
    static final int MAX_BYTES = 4_096;

    private SecretFile() {}

    static String read(Path file) {
        List<String> lines = decode(file, bytesOf(file))
                .lines()
                .filter(line -> !line.isBlank())
                .toList();
        if (lines.size() != 1) {
            throw unusable(file, lines.isEmpty() ? "is empty" : "has " + lines.size() + " lines");
        }
        return lines.get(0);
    }

    private static byte[] bytesOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw unusable(file, "has more than " + MAX_BYTES + " bytes");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            // Neither the name nor the cause is shown: users often give the secret itself in place of a file.
            throw new IllegalArgumentException(
                    "the file with the password or token does not exist; give its path, and not the secret");
        } catch (AccessDeniedException e) {
            throw new IllegalArgumentException(file + " cannot be read: permission denied", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " cannot be read: " + e.getMessage(), e);
        }
    }

    private static String decode(Path file, byte[] bytes) {
        // Windows PowerShell redirects output as UTF-16.
        char mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
        Charset charset = mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        try {
            String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            if (text.indexOf(0) >= 0) {
                throw unusable(file, "is not text in " + charset);
            }
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw unusable(file, "is not text in " + charset);
        }
    }

    private static IllegalArgumentException unusable(Path file, String problem) {
        return new IllegalArgumentException(
                file + " " + problem + "; it must hold the password or token alone, on one line");
    }
}
