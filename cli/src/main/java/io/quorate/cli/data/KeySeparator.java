/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliException;
import io.quorate.client.LogRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/** Splits a line into key and value at the first occurrence of a separator. A line without it has no key. */
public final class KeySeparator {
    private static final Pattern KEY = Pattern.compile("[\\p{L}\\p{N}](.*[\\p{L}\\p{N}])?");

    private final String typed;
    private final byte[] separator;
    private long found;

    /**
     * @param text the separator; {@code \t}, {@code \0} and {@code \xHH} stand for bytes that are hard to type in a
     *             shell
     */
    public KeySeparator(String text) {
        if (text.isEmpty()) {
            throw CliException.usage("--key-separator is empty", "for example --key-separator : or $'\\t'");
        }
        typed = text;
        separator = TypedBytes.unescaped(text);
    }

    /** Whether it begins and ends with a letter or digit, as keys do and separators hardly ever. */
    public boolean looksLikeKey() {
        return KEY.matcher(new String(separator, StandardCharsets.UTF_8)).matches();
    }

    /** The number of lines with a key so far. */
    public long found() {
        return found;
    }

    public LogRecord split(byte[] line) {
        int at = indexOf(line);
        if (at < 0) {
            return LogRecord.of(line);
        }
        found++;
        return LogRecord.of(
                Arrays.copyOfRange(line, 0, at), Arrays.copyOfRange(line, at + separator.length, line.length));
    }

    /** @param key if empty, only the value is returned */
    public byte[] join(Optional<byte[]> key, byte[] value) {
        if (key.isEmpty()) {
            return value;
        }
        byte[] keyBytes = key.get();
        byte[] line = Arrays.copyOf(keyBytes, keyBytes.length + separator.length + value.length);
        System.arraycopy(separator, 0, line, keyBytes.length, separator.length);
        System.arraycopy(value, 0, line, keyBytes.length + separator.length, value.length);
        return line;
    }

    /** As the user typed it. */
    @Override
    public String toString() {
        return typed;
    }

    private int indexOf(byte[] line) {
        for (int at = 0; at + separator.length <= line.length; at++) {
            if (Arrays.equals(line, at, at + separator.length, separator, 0, separator.length)) {
                return at;
            }
        }
        return -1;
    }
}
