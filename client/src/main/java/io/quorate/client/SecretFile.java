/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads a file with one password or token. No message quotes its content. */
final class SecretFile {
    /** The largest token of an issuer that a node accepts. */
    static final int MAX_BYTES = 12 << 10;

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
        try {
            byte[] bytes = TextFile.bytesOf(file, MAX_BYTES);
            if (bytes.length > MAX_BYTES) {
                throw unusable(file, "has more than " + MAX_BYTES + " bytes");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            // Neither the name nor the cause is shown: users often give the secret itself in place of a file.
            throw new IllegalArgumentException(
                    "the file with the password or token does not exist; give its path, and not the secret");
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " " + TextFile.whyUnreadable(e), e);
        }
    }

    private static String decode(Path file, byte[] bytes) {
        try {
            return TextFile.decode(bytes);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + " " + e.getMessage(), e);
        }
    }

    private static IllegalArgumentException unusable(Path file, String problem) {
        return new IllegalArgumentException(
                file + " " + problem + "; it must hold the password or token alone, on one line");
    }
}
