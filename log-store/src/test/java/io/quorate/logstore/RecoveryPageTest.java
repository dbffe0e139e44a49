/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Compares the table of cases under "Recovery" in {@code docs/internals/formats.md} with the names that the code uses.
 */
@DisplayName("The cases of recovery in docs/internals/formats.md")
class RecoveryPageTest {
    private static final Path PAGE = Path.of("..", "docs", "internals", "formats.md");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| ([A-Z_]{3,}) \\|");

    /** Matches a message that starts with the name of its case, such as "ROT: …". */
    private static final Pattern MESSAGE = Pattern.compile("\"((?:[A-Z_]{3,}(?: or )?)+): ");

    private static String sources() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src", "main", "java"))) {
            return files.filter(Files::isRegularFile)
                    .map(RecoveryPageTest::read)
                    .collect(Collectors.joining());
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SortedSet<String> documented() throws IOException {
        String page = Files.readString(PAGE);
        return ROW.matcher(page.substring(page.indexOf("\n## Recovery")))
                .results()
                .map(row -> row.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    @DisplayName("include every name that appears in a message")
    void messagesAreDocumented() throws IOException {
        SortedSet<String> unknown = MESSAGE.matcher(sources())
                .results()
                .flatMap(message -> Stream.of(message.group(1).split(" or ")))
                .collect(Collectors.toCollection(TreeSet::new));
        assertFalse(unknown.isEmpty(), "no message names a case: this test looks for the wrong thing");

        unknown.removeAll(documented());

        assertEquals(new TreeSet<>(), unknown);
    }

    @Test
    @DisplayName("are all named in the code that decides them")
    void casesAreInTheCode() throws IOException {
        String sources = sources();

        SortedSet<String> gone = documented().stream()
                .filter(name ->
                        !Pattern.compile("\\b" + name + "\\b").matcher(sources).find())
                .collect(Collectors.toCollection(TreeSet::new));

        assertEquals(new TreeSet<>(), gone);
    }
}
