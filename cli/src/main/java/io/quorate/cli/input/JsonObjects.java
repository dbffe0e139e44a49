/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonReader;
import io.quorate.node.protocol.http.json.StrictJson;
import io.quorate.wire.text.JsonText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Cuts JSON into its objects: one in each line, indented ones, or the elements of arrays. It only finds their ends, so
 * that their text stays as it is. Gson checks each one.
 */
final class JsonObjects {
    /** A record of 16 MiB fits in base64. */
    private static final int MAX_CHARS = 32 << 20;

    private static final String CURE = "mend it: JSON has no comments, no NaN, and no comma before a closing bracket";
    private static final Pattern GSON_PLACE = Pattern.compile("line (\\d+) column (\\d+)");

    /** A message quotes this many characters on each side of a mistake. */
    private static final int CONTEXT_CHARS = 30;

    /** One object, and the line in which it begins. */
    record Text(String json, long line) {
        interface Parser<T> {
            T parse(JsonReader reader, JsonText text) throws IOException;
        }

        /** @param parser must read the whole object */
        <T> T parse(Parser<T> parser) {
            JsonText text = new JsonText(json);
            JsonReader reader = StrictJson.readerOf(text);
            try {
                return parser.parse(reader, text);
            } catch (IOException malformed) {
                throw mistakeAt(reader);
            }
        }

        /** Gson tells its place only in its description. Its messages are advice for programmers. */
        private BadInputException mistakeAt(JsonReader reader) {
            String problem = "is not JSON near " + BadInputException.quote(reader.getPath());
            Matcher place = GSON_PLACE.matcher(reader.toString());
            if (!place.find()) {
                return new BadInputException(line, problem, CURE);
            }
            int linesBefore = Integer.parseInt(place.group(1)) - 1;
            String text = json.lines().skip(linesBefore).findFirst().orElse("");
            int column = Math.min(text.length(), Integer.parseInt(place.group(2)));
            String around = text.substring(
                    Math.max(0, column - CONTEXT_CHARS), Math.min(text.length(), column + CONTEXT_CHARS));
            return new BadInputException(line + linesBefore, problem + ", in " + BadInputException.quote(around), CURE);
        }

        /** The object as it was written; if that took several lines, without the space between its parts. */
        String onOneLine() {
            if (json.indexOf('\n') < 0 && json.indexOf('\r') < 0) {
                return json;
            }
            StringBuilder compact = new StringBuilder();
            Strings strings = new Strings();
            for (int i = 0; i < json.length(); i++) {
                char next = json.charAt(i);
                if (strings.include(next) || !isSpace(next)) {
                    compact.append(next);
                }
            }
            return compact.toString();
        }

        /** The UTF-8 of a string of this object. */
        byte[] bytesOf(String string) {
            if (string.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
                json.codePoints().filter(Text::isKeptByte).findFirst().ifPresent(kept -> {
                    throw TextInput.invalid(line, UTF_8, (byte) kept);
                });
                throw new BadInputException(
                        line,
                        "has half of a surrogate pair in " + BadInputException.quote(string),
                        "mend the escape; UTF-8 has no bytes for it");
            }
            return string.getBytes(UTF_8);
        }

        /** As {@link #bytesOf}, with the bytes that {@link TextInput#keepInvalidBytes} has kept. */
        byte[] rawBytesOf(String string) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream(string.length());
            int from = 0;
            for (int at = 0; at < string.length(); at += Character.charCount(string.codePointAt(at))) {
                if (isKeptByte(string.codePointAt(at))) {
                    bytes.writeBytes(bytesOf(string.substring(from, at)));
                    bytes.write(string.charAt(at) - TextInput.KEPT_BYTE_BASE);
                    from = at + 1;
                }
            }
            bytes.writeBytes(bytesOf(string.substring(from)));
            return bytes.toByteArray();
        }

        private static boolean isKeptByte(int point) {
            return point >= TextInput.KEPT_BYTE_BASE + 0x80 && point <= TextInput.KEPT_BYTE_BASE + 0xff;
        }
    }

    /** Follows the quotes and escapes of JSON. */
    static final class Strings {
        private boolean inside;
        private boolean escaped;

        /** Whether the next character belongs to a string, as its quotes do. */
        boolean include(int next) {
            boolean wasInside = inside;
            inside ^= next == '"' && !escaped;
            escaped = inside && !escaped && next == '\\';
            return inside || wasInside;
        }
    }

    private final TextInput in;
    private final @Nullable ArrayField arrays;

    /** The line in which the open array began; 0 outside of one. */
    private long arrayLine;

    private boolean afterElement;

    /** @param arrayPath the field whose array has the objects; null if nothing encloses them */
    JsonObjects(TextInput in, @Nullable String arrayPath) {
        this.in = in;
        this.arrays = arrayPath == null ? null : new ArrayField(in, arrayPath);
    }

    /** Whether the last object was an element of an array. */
    boolean isInArray() {
        return arrayLine > 0;
    }

    private static boolean isSpace(int character) {
        return character == ' ' || character == '\t' || character == '\r' || character == '\n';
    }

    /** The next object, not yet checked; null at the end. */
    @Nullable
    Text next() throws IOException {
        while (true) {
            if (arrayLine == 0 && arrays != null && !arrays.advance()) {
                return null;
            }
            int next = skipSpace(in);
            if (arrayLine == 0 && next < 0) {
                return null;
            } else if (arrayLine == 0 && next == '[') {
                arrayLine = in.line();
                afterElement = false;
            } else if (arrayLine > 0 && next == ']') {
                arrayLine = 0;
            } else if (arrayLine > 0 && afterElement) {
                expect(',', "a comma or ]");
                in.read();
                return object();
            } else {
                return object();
            }
            in.read();
        }
    }

    /** Returns the next character, which stays unread. */
    static int skipSpace(TextInput in) throws IOException {
        // Joined files have a byte order mark each.
        while (isSpace(in.peek()) || in.peek() == TextInput.BYTE_ORDER_MARK) {
            in.read();
        }
        return in.peek();
    }

    private void expect(char wanted, String name) throws IOException {
        int next = skipSpace(in);
        if (next < 0) {
            throw new BadInputException(arrayLine, "begins an array that never ends", "is the file cut off?");
        }
        if (next != wanted) {
            String found = in.arrived().lines().findFirst().orElse("");
            throw new BadInputException(
                    in.line(),
                    "has " + BadInputException.quote(found) + " in place of " + name,
                    CURE + ". --input names another format");
        }
    }

    private Text object() throws IOException {
        expect('{', "a JSON object");
        afterElement = true;
        long line = in.line();
        StringBuilder json = new StringBuilder();
        Strings strings = new Strings();
        int previous = ':';
        int depth = 0;
        do {
            int next = in.read();
            boolean inString = strings.include(next);
            // An object that is cut off is noticed at the next line, and does not swallow the file.
            if (next < 0 || (inString ? next == '\n' || next == '\r' : next == '{' && ":,[".indexOf(previous) < 0)) {
                throw new BadInputException(
                        line, "begins an object that breaks off", "look for a missing quote, comma or bracket");
            }
            if (json.length() == MAX_CHARS) {
                throw new BadInputException(
                        line,
                        "begins an object of more than " + MAX_CHARS + " characters",
                        "each object is one record; --array NAME takes the records out of a larger one");
            }
            json.append((char) next);
            if (!inString) {
                depth += next == '{' ? 1 : next == '}' ? -1 : 0;
            }
            previous = isSpace(next) ? previous : next;
        } while (depth > 0);
        return new Text(json.toString(), line);
    }
}
