/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.base.CliException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A set of line numbers, written as in {@code 3,7-9,12-}. Not thread-safe. */
final class LineNumbers {
    private static final long OPEN_END = Long.MAX_VALUE - 1;
    private static final Pattern RANGE = Pattern.compile("([1-9][0-9]{0,17})(-([0-9]{1,18})?)?");

    /** The last line of each range, by its first. No two ranges touch. */
    private final NavigableMap<Long, Long> ranges = new TreeMap<>();

    static LineNumbers parse(String text) {
        LineNumbers lines = new LineNumbers();
        for (String part : text.split(",", -1)) {
            Matcher range = RANGE.matcher(part);
            if (!range.matches()) {
                throw malformed(part);
            }
            long first = Long.parseLong(range.group(1));
            long last =
                    range.group(2) == null ? first : range.group(3) == null ? OPEN_END : Long.parseLong(range.group(3));
            if (last < first) {
                throw malformed(part);
            }
            lines.add(first, last);
        }
        return lines;
    }

    private static CliException malformed(String part) {
        return CliException.usage(
                "--only-lines has \"" + part + "\", which is no line and no range of lines",
                "lines count from 1; for example --only-lines 5001- or --only-lines 3,7-9");
    }

    void add(long first, long last) {
        long from = first;
        long to = last;
        for (Map.Entry<Long, Long> near = ranges.floorEntry(to + 1);
                near != null && near.getValue() >= from - 1;
                near = ranges.floorEntry(to + 1)) {
            from = Math.min(from, near.getKey());
            to = Math.max(to, near.getValue());
            ranges.remove(near.getKey());
        }
        ranges.put(from, to);
    }

    /** Adds the lines of the other set that come after this line. */
    void addBehind(long line, LineNumbers other) {
        other.ranges.forEach((first, last) -> {
            if (last > line) {
                add(Math.max(first, line + 1), last);
            }
        });
    }

    boolean contains(long line) {
        Map.Entry<Long, Long> range = ranges.floorEntry(line);
        return range != null && line <= range.getValue();
    }

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** The set must not be empty. */
    long first() {
        return ranges.firstKey();
    }

    @Override
    public String toString() {
        return ranges.entrySet().stream()
                .map(range -> format(range.getKey(), range.getValue()))
                .collect(Collectors.joining(","));
    }

    private static String format(long first, long last) {
        return first == last ? Long.toString(first) : first + "-" + (last == OPEN_END ? "" : Long.toString(last));
    }
}
