/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.output.Json;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A random table in one dialect: its file, its records, and the options that describe it. */
final class RandomTable {
    private static final List<String> NAMES = List.of("id", "name", "Note", "unit price", "größe", "city", "2019");
    private static final List<String> WORDS = List.of("Alien", "Heat", "Jürgen", "a plain row", "東京", "😀", "Paris");
    private static final List<String> AWKWARD = List.of(
            "",
            "\"I was cut off",
            "screen of 27\"",
            "\"Weird Al\" Yankovic",
            "\"Hello\"",
            "say \"hi\" twice",
            "Smith, Ann",
            "\"Yes, we can\"",
            "Home | Shop",
            "this; that",
            "a\tb",
            "two\nlines",
            "from a\r\nform",
            "one, two\nthree, four",
            "    indented",
            " one space",
            "trailing ",
            "C:\\Users\\ann",
            "C:\\new\\table",
            "ends with \\",
            "\\N",
            "{\"a\":\"b\\n\"}",
            "#hashtag",
            "it's",
            "\uE000\uE002");

    private final Random random;
    private final Dialect dialect;
    private final StringBuilder file = new StringBuilder();
    private final List<String> records = new ArrayList<>();
    private final List<String> options = new ArrayList<>();
    private final List<String> names = new ArrayList<>(NAMES);
    private final boolean hasKey;
    private final boolean hasHeader;
    private final boolean hasComments;
    private final boolean hasShortRows;
    private final boolean endsRowsWithSeparator;
    private boolean isPlainTable;

    RandomTable(Dialect dialect, long seed) {
        this.random = new Random(seed * 0x9E3779B97F4A7C15L);
        this.dialect = dialect;
        Collections.shuffle(names, random);
        names.subList(1 + random.nextInt(4), names.size()).clear();
        if (names.equals(List.of("2019"))) {
            // Nothing could tell that name from the numbers below it.
            names.set(0, "year");
        }
        hasKey = oneIn(2);
        hasHeader = !oneIn(5);
        hasComments = oneIn(8);
        hasShortRows = oneIn(8);
        endsRowsWithSeparator = !hasShortRows && oneIn(12);
        isPlainTable = hasHeader && !hasComments && !hasShortRows && !endsRowsWithSeparator;
        options.addAll(dialect.options());
        options.addAll(List.of("--separator=" + dialect.separator(), "--spaces=keep", "--keep-empty-rows"));
        options.add(hasComments ? "--comment=#" : "--comment=none");
        if (hasShortRows || endsRowsWithSeparator) {
            options.add("--allow-ragged-rows");
        }
        writeHead();
        writeRows();
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void writeHead() {
        if (!hasHeader) {
            options.addAll(List.of("--header-line=0", "--columns=" + String.join(",", names)));
            return;
        }
        if (oneIn(5)) {
            isPlainTable = false;
            String filling = String.valueOf(dialect.separator()).repeat(oneIn(2) ? names.size() - 1 : 0);
            line(pick(List.of("Orders", "Orders, March", "# Exported: today")) + filling);
            if (oneIn(2)) {
                line(filling);
            }
        }
        options.add("--header-line=" + (file.toString().lines().count() + 1));
        List<@Nullable String> written = new ArrayList<>(names);
        if (names.size() > 1 && oneIn(12)) {
            // As a join of SQL does.
            isPlainTable = false;
            written.set(names.size() - 1, names.get(0));
            options.add("--columns=" + String.join(",", names));
        }
        line(row(written));
    }

    private void writeRows() {
        // A few kinds in each table: a mix of all would nearly always be refused.
        List<String> awkward = Stream.generate(() -> pick(AWKWARD))
                .filter(cell -> dialect.canWrite(cell) && !(hasComments && cell.startsWith("#")))
                .limit(random.nextInt(4))
                .toList();
        int numberColumn = random.nextInt(names.size() + 1);
        for (int count = 1 + random.nextInt(oneIn(20) ? 150 : 5); count > 0; count--) {
            List<@Nullable String> cells = new ArrayList<>();
            Map<String, @Nullable String> record = new LinkedHashMap<>();
            int width = hasShortRows && oneIn(3) ? 1 + random.nextInt(names.size()) : names.size();
            for (int i = 0; i < width; i++) {
                cells.add(i == numberColumn ? String.valueOf(random.nextInt(1000)) : text(awkward));
            }
            if (width == 1 && "".equals(cells.get(0)) && (names.size() > 1 || file.isEmpty())) {
                // An empty line is a row only among others of one column.
                cells.set(0, pick(WORDS));
            }
            for (int i = 0; i < names.size(); i++) {
                record.put(names.get(i), i < width ? cells.get(i) : "");
            }
            line(row(cells) + (endsRowsWithSeparator ? String.valueOf(dialect.separator()) : ""));
            records.add(Json.write(record));
            if (hasComments && oneIn(2)) {
                line(pick(List.of("# checked", "# so far, so good", "# a \"quote")));
            }
        }
    }

    private @Nullable String text(List<String> awkward) {
        if (dialect.hasNull() && oneIn(30)) {
            return null;
        }
        return awkward.isEmpty() || oneIn(2) ? pick(WORDS) : pick(awkward);
    }

    private String row(List<@Nullable String> cells) {
        List<String> written = new ArrayList<>();
        for (String cell : cells) {
            written.add(cell == null ? "\\N" : dialect.cell().apply(cell));
        }
        return String.join(String.valueOf(dialect.separator()), written);
    }

    private void line(String text) {
        file.append(text).append(dialect.lineEnd());
    }

    String file() {
        return file.toString();
    }

    /** The values that the table's rows should become. */
    List<String> records() {
        return records;
    }

    /** The options for a key: none for half of the tables. The key column also shows where the header is. */
    List<String> keyOptions() {
        return hasKey ? List.of("--key-field=" + names.get(0), "--allow-missing-key") : List.of();
    }

    /** The options that leave nothing to guess. */
    List<String> options() {
        return options;
    }

    /** Whether the file has its header in line 1 and only whole rows below it, all written as RFC 4180 says. */
    boolean isStandard() {
        return isPlainTable && dialect.isStandard();
    }
}
