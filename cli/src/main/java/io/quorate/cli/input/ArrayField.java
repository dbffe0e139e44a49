/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.input.JsonObjects.Strings;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Finds the array of records within larger objects, such as {@code {"data":[…]}}. It holds nothing but a name in memory,
 * so the objects may have any size. Their other fields are left out, and not checked.
 */
final class ArrayField {
    private static final int MAX_NAME_CHARS = 1 << 16;

    private final TextInput in;
    private final String path;

    /** For each open object, the path of the array within it. The innermost one is first. */
    private final Deque<String> open = new ArrayDeque<>();

    /** Of the outermost object. */
    private long line;

    private boolean found;

    ArrayField(TextInput in, String path) {
        this.in = in;
        this.path = path;
    }

    /** Goes on to the next array, and stops before its bracket. Returns false at the end of the input. */
    boolean advance() throws IOException {
        while (true) {
            int next = JsonObjects.skipSpace(in);
            if (open.isEmpty()) {
                if (next < 0) {
                    return false;
                }
                line = in.line();
                found = false;
                enter(path);
            } else if (next == '}') {
                in.read();
                open.pop();
                if (open.isEmpty() && !found) {
                    throw lacksArray();
                }
            } else if (next == ',') {
                in.read();
            } else if (field()) {
                found = true;
                return true;
            }
        }
    }

    private void enter(String rest) throws IOException {
        if (in.read() != '{') {
            throw lacksArray();
        }
        open.push(rest);
    }

    /** Returns whether the next field is the array. A name may have dots of its own. */
    private boolean field() throws IOException {
        String name = name();
        String rest = open.element();
        int next = JsonObjects.skipSpace(in);
        if (name.equals(rest) && next == '[') {
            return true;
        }
        if (rest.startsWith(name + ".") && next == '{') {
            enter(rest.substring(name.length() + 1));
        } else {
            skipValue();
        }
        return false;
    }

    private String name() throws IOException {
        long nameLine = in.line();
        StringBuilder name = new StringBuilder();
        Strings strings = new Strings();
        while (strings.include(in.peek())) {
            if (in.peek() < 0 || name.length() == MAX_NAME_CHARS) {
                throw breaksOff();
            }
            name.append((char) in.read());
        }
        if (name.isEmpty() || JsonObjects.skipSpace(in) != ':') {
            throw breaksOff();
        }
        in.read();
        return new JsonObjects.Text(name.toString(), nameLine).parse((reader, text) -> reader.nextString());
    }

    private void skipValue() throws IOException {
        Strings strings = new Strings();
        for (long depth = 0; in.peek() >= 0; in.read()) {
            int next = in.peek();
            if (!strings.include(next)) {
                if (depth == 0 && (next == ',' || next == '}')) {
                    return;
                }
                depth += next == '{' || next == '[' ? 1 : next == '}' || next == ']' ? -1 : 0;
            }
        }
        throw breaksOff();
    }

    private BadInputException lacksArray() {
        return new BadInputException(
                line,
                "begins no object with an array in " + BadInputException.quote(path),
                "give --array the field that has the records, such as data or result.items");
    }

    private BadInputException breaksOff() {
        return new BadInputException(
                line, "begins an object that breaks off", "look for a missing quote, comma or bracket");
    }
}
