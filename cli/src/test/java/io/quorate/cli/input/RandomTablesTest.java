/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.output.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code -Dtables.seeds=N} and {@code -Dtables.first=SEED} run other tables. */
@Tag("tables")
@DisplayName("A random table")
class RandomTablesTest {
    private static final long FIRST = Long.getLong("tables.first", 0);
    private static final long SEEDS = Long.getLong("tables.seeds", 300);
    private static final Pattern OPTION = Pattern.compile(
            "--(separator|quote|escape|comment|spaces|header-line|columns|allow-ragged-rows|keep-empty-rows)");

    private enum Outcome {
        WHOLE,
        REFUSED,
        /** The file is also another table, and was read as that one with a warning that names an option. */
        WARNED,
        REFUSED_WITHOUT_OPTION,
        MISREAD
    }

    static List<Dialect> dialects() {
        return Dialect.ALL;
    }

    private static long[] seeds() {
        return LongStream.range(FIRST, FIRST + SEEDS).toArray();
    }

    private static Reading read(RandomTable table, List<String> options) {
        return Reading.of(
                table.file(),
                Stream.of(List.of("--input=csv"), table.keyOptions(), options)
                        .flatMap(List::stream)
                        .toList());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("dialects")
    @DisplayName("comes back whole with the options that describe it")
    void described(Dialect dialect) {
        for (long seed : seeds()) {
            RandomTable table = new RandomTable(dialect, seed);

            Reading reading = read(table, table.options());

            String story = "seed " + seed + ": " + Json.write(table.file()) + " " + table.options() + ": " + reading;
            assertEquals(table.records(), reading.values(), story);
            assertEquals(List.of(), reading.warnings(), story);
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("dialects")
    @DisplayName("without options comes back whole, or the user is told an option")
    void guessed(Dialect dialect) {
        Map<Outcome, List<String>> stories = new TreeMap<>();
        Stream.of(Outcome.values()).forEach(outcome -> stories.put(outcome, new ArrayList<>()));
        for (long seed : seeds()) {
            RandomTable table = new RandomTable(dialect, seed);
            Reading reading = read(table, List.of());
            stories.get(outcome(table, reading)).add("seed " + seed + ": " + Json.write(table.file()) + ": " + reading);
        }

        assertEquals(List.of(), stories.get(Outcome.MISREAD).stream().limit(3).toList());
        assertEquals(
                List.of(),
                stories.get(Outcome.REFUSED_WITHOUT_OPTION).stream().limit(3).toList());
        assertTrue(stories.get(Outcome.WHOLE).size() >= SEEDS / 10, "nearly all tables are refused");
    }

    /**
     * Some files are the same bytes as another table. Text without a header is one: its first row can be names. A refusal
     * of those would refuse the ordinary table too, so a warning is enough. A file that follows the standard has no such
     * excuse, apart from its empty rows.
     */
    private static Outcome outcome(RandomTable table, Reading reading) {
        if (!reading.refusal().isEmpty()) {
            return OPTION.matcher(reading.refusal()).find() ? Outcome.REFUSED : Outcome.REFUSED_WITHOUT_OPTION;
        }
        if (reading.values().equals(table.records())) {
            return Outcome.WHOLE;
        }
        List<String> filled = table.records().stream()
                .filter(record -> !record.matches("\\{(\"[^\"]*\":\"\",?)+}"))
                .toList();
        boolean isExcused = !table.isStandard() || reading.values().equals(filled);
        return isExcused && reading.warnings().stream().anyMatch(OPTION.asPredicate())
                ? Outcome.WARNED
                : Outcome.MISREAD;
    }
}
