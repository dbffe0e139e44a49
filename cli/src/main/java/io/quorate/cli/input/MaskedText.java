/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PushbackReader;
import java.io.Reader;

/**
 * Hides characters that are text from FastCSV, which has no escapes and always has a quote. A mask is three characters of
 * Unicode's private area: {@link #ESCAPED} or {@link #LITERAL}, and the two bytes of the hidden character.
 */
final class MaskedText extends Reader {
    /** The quote that FastCSV is given if the table has none. It never occurs unmasked. */
    static final char NO_QUOTE = '\uE002';

    private static final char ESCAPED = '\uE000';
    private static final char LITERAL = '\uE001';
    private static final int BYTE_BASE = 0xE100;
    private static final int MASK_CHARS = 3;
    private static final String NULL = mask(ESCAPED, 'N');
    private static final String LINE_END = mask(ESCAPED, '\n');

    /** The letters that MySQL and PostgreSQL write behind a backslash, and their meanings. */
    private static final String LETTERS = "0bfnrtvZ";

    private static final String MEANINGS = "\0\b\f\n\r\t\013\032";

    private final PushbackReader text;
    private final boolean hasEscapes;
    private String pending = "";

    MaskedText(Reader text, boolean hasEscapes) {
        this.text = new PushbackReader(new BufferedReader(text));
        this.hasEscapes = hasEscapes;
    }

    private static String mask(char kind, int hidden) {
        return "" + kind + (char) (BYTE_BASE + (hidden >> 8)) + (char) (BYTE_BASE + (hidden & 0xff));
    }

    @Override
    public int read(char[] into, int offset, int length) throws IOException {
        for (int count = 0; count < length; count++) {
            int next = next();
            if (next < 0) {
                return count == 0 ? -1 : count;
            }
            into[offset + count] = (char) next;
        }
        return length;
    }

    private int next() throws IOException {
        if (pending.isEmpty()) {
            int next = text.read();
            if (hasEscapes && next == '\\') {
                int escaped = text.read();
                pending = escaped < 0 ? mask(LITERAL, next) : mask(ESCAPED, escaped);
            } else if ((next >= ESCAPED && next <= NO_QUOTE) || (hasEscapes && next == '\r' && !isLineFeedNext())) {
                // MySQL does not escape a carriage return.
                pending = mask(LITERAL, next);
            } else {
                return next;
            }
        }
        char first = pending.charAt(0);
        pending = pending.substring(1);
        return first;
    }

    private boolean isLineFeedNext() throws IOException {
        int next = text.read();
        if (next >= 0) {
            text.unread(next);
        }
        return next == '\n';
    }

    /** Whether a writer of escapes puts a backslash before this character. */
    static boolean isEscape(char next, char separator) {
        return next == separator || LETTERS.indexOf(next) >= 0 || "\\\"' \t\r\n".indexOf(next) >= 0;
    }

    /** Whether the cell is {@code \N}. */
    static boolean isNull(String cell) {
        return cell.equals(NULL);
    }

    static long escapedLineEnds(String cell) {
        long count = 0;
        for (int at = cell.indexOf(LINE_END); at >= 0; at = cell.indexOf(LINE_END, at + 1)) {
            count++;
        }
        return count;
    }

    /** @throws BadInputException for an escape whose meaning is not known */
    static String unmask(String cell, long line) {
        StringBuilder plain = new StringBuilder(cell.length());
        for (int at = 0; at < cell.length(); ) {
            char kind = cell.charAt(at);
            if (kind == ESCAPED || kind == LITERAL) {
                char hidden = (char) ((cell.charAt(at + 1) - BYTE_BASE) << 8 | (cell.charAt(at + 2) - BYTE_BASE));
                plain.append(kind == LITERAL ? hidden : meaningOf(hidden, line));
                at += MASK_CHARS;
            } else {
                plain.append(kind);
                at++;
            }
        }
        return plain.toString();
    }

    private static char meaningOf(char escaped, long line) {
        int letter = LETTERS.indexOf(escaped);
        if (letter < 0 && Character.isLetterOrDigit(escaped)) {
            throw new BadInputException(
                    line,
                    "has the unknown escape \\" + escaped,
                    "write the backslash twice, or keep all backslashes with --escape none");
        }
        return letter < 0 ? escaped : MEANINGS.charAt(letter);
    }

    @Override
    public void close() throws IOException {
        text.close();
    }
}
