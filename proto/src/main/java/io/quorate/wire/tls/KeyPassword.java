/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import io.quorate.wire.text.OddCharacter;
import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads the file with the password of a key or of a PKCS#12 file. No message quotes its content. */
public final class KeyPassword {
    static final String HOW_TO_GIVE = "name a file with its password: tls.key_password_file or"
            + " tls.client_key_password_file for a node, --key-password-file for the command,"
            + " Tls.withKeyPasswordFile for the Java client";

    private static final int MAX_BYTES = 4_096;

    private KeyPassword() {}

    /**
     * Returns the content, by which a caller can notice a change.
     *
     * @throws TlsFileException if the file cannot be read
     */
    public static byte[] bytesOf(Path file) {
        try {
            byte[] bytes = TextFile.bytesOf(file, MAX_BYTES);
            if (bytes.length > MAX_BYTES) {
                throw unusable(file, "has more than " + MAX_BYTES + " bytes");
            }
            return bytes;
        } catch (IOException failure) {
            // Neither the name nor the cause is shown: users often give the secret itself in place of a file.
            throw new TlsFileException("the file with the password of the key "
                    + (failure instanceof NoSuchFileException ? "does not exist" : "cannot be read")
                    + "; give the path of a readable file, and not the password");
        }
    }

    static String read(Path file) {
        byte[] bytes = bytesOf(file);
        List<String> lines;
        try {
            lines = TextFile.decode(bytes)
                    .lines()
                    .filter(line -> !line.isEmpty())
                    .toList();
        } catch (IllegalArgumentException notText) {
            throw unusable(file, "is not text");
        }
        if (lines.size() > 1) {
            throw unusable(file, "has " + lines.size() + " lines");
        }
        return lines.isEmpty() ? "" : lines.get(0);
    }

    /** A wrong password cannot be told from damage. */
    static TlsFileException doesNotOpen(Path file, Path passwordFile) {
        return new TlsFileException(
                file,
                "does not open with the password in " + passwordFile + noteOn(read(passwordFile))
                        + "; correct that, or copy the file again");
    }

    /** Names an invisible character in a password that has failed; empty if there is none. */
    static String noteOn(String password) {
        return OddCharacter.invisibleIn(password)
                .map(name -> " (the password has the invisible character " + name + ")")
                .orElse("");
    }

    private static TlsFileException unusable(Path file, String problem) {
        return new TlsFileException(file, problem + "; it must hold the password alone, on one line");
    }
}
