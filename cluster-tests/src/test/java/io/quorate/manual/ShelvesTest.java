/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keeps what only maintainers need out of the README, the guides and the reference, and keeps the manual short. */
@DisplayName("The pages for users")
class ShelvesTest {
    /** A name of one word, such as "Journal", cannot be told from English. */
    private static final Pattern CLASS_NAME = Pattern.compile("\\b[A-Z][a-z0-9]+[A-Z]\\w*");

    private static final Pattern PUBLIC_SOURCE = Pattern.compile(
            "(client|testkit|examples)/src/main/(?!.*/internal/).*\\.java|proto/.*/quorate/v1/.*\\.proto");
    private static final Pattern PROTO_NAME = Pattern.compile("(?:message|enum|rpc|service) (\\w+)");
    /** An action in the audit log, which happens to be the name of a class too. */
    private static final Set<String> NOT_CLASSES = Set.of("OpenApi");

    private static final Pattern OLDER_RELEASE = Pattern.compile("(?i)\\b(first|last|previous|earlier|former|old|older)"
            + " (release|preview)s?\\b|\\b(old|older) (node|client|server)s?\\b|\\breleases? before\\b"
            + "|\\b(node|server)( that)? is (too old|older)\\b|\\b(before|below) (feature )?level\\b");

    private static final List<String> FIRST_PAGES = List.of(
            "README.md",
            "docs/guides/concepts.md",
            "docs/guides/tutorial.md",
            "docs/guides/guarantees.md",
            "docs/guides/operations.md");
    private static final int MAX_WORDS_OF_FIRST_PAGES = 9_000;

    // The manual may have 57,000 words: 26,600 of guides, 24,000 of internals, and 6,400 by hand in ReferenceTest.
    private static final int MAX_WORDS_OF_GUIDES = 26_600;
    private static final int MAX_WORDS_OF_INTERNALS = 24_000;

    @Test
    @DisplayName("name no test class and no internal class")
    void classes() {
        Set<String> hidden = new TreeSet<>();
        Set<String> offered = new TreeSet<>(NOT_CLASSES);
        // Classes are named after the APIs of Kafka that they serve.
        Stream.of(ApiMessageType.values()).forEach(api -> offered.add(api.name));
        for (Path file : Pages.files(name -> name.endsWith(".java") || name.endsWith(".proto"))) {
            boolean isPublic = PUBLIC_SOURCE
                    .matcher(Pages.ROOT.relativize(file).toString())
                    .matches();
            (isPublic ? offered : hidden).add(file.getFileName().toString().replace(".java", ""));
            if (isPublic && file.toString().endsWith(".proto")) {
                PROTO_NAME.matcher(textOf(file)).results().forEach(name -> offered.add(name.group(1)));
            }
        }
        hidden.removeAll(offered);

        assertTrue(hidden.containsAll(List.of("ShelvesTest", "SegmentedLog")), "looked for classes in the wrong place");
        assertEquals(List.of(), found(Pages.forUsers(), CLASS_NAME, hidden::contains), "move it to docs/internals");
    }

    @Test
    @DisplayName("name no older release, except on the page about upgrades")
    void releases() {
        Path upgrades = Pages.ROOT.resolve("docs/guides/upgrades.md");
        List<Path> others =
                Pages.forUsers().stream().filter(page -> !page.equals(upgrades)).toList();

        assertTrue(OLDER_RELEASE.matcher(textOf(upgrades)).find(), "the pattern does not know the usual wordings");
        assertEquals(List.of(), found(others, OLDER_RELEASE, words -> true), "move it to docs/guides/upgrades.md");
    }

    @Test
    @DisplayName("lead from nothing to a watched cluster in at most 9,000 words")
    void length() {
        long words = wordsOf(FIRST_PAGES.stream().map(Pages.ROOT::resolve));

        assertTrue(words <= MAX_WORDS_OF_FIRST_PAGES, () -> FIRST_PAGES + " have " + words + " words");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"docs/guides, " + MAX_WORDS_OF_GUIDES, "docs/internals, " + MAX_WORDS_OF_INTERNALS})
    @DisplayName("stand on shelves that keep to their budgets of words")
    void budgets(String shelf, int budget) {
        long words = wordsOf(Pages.markdown().stream().filter(page -> page.startsWith(Pages.ROOT.resolve(shelf))));

        assertTrue(words > 0, "looked for pages in the wrong place");
        assertTrue(
                words <= budget,
                () -> shelf + " has " + words + " words, and may have " + budget
                        + ". Move a rare case to a message, to Javadoc or to the .proto files");
    }

    @Test
    @DisplayName("have an index that links to every page of the three shelves")
    void index() {
        Path docs = Pages.ROOT.resolve("docs");
        Path index = docs.resolve("README.md");
        String links = textOf(index);

        List<Path> missing = Pages.markdown().stream()
                .filter(page -> page.startsWith(docs) && !page.equals(index))
                .filter(page -> !links.contains("](" + docs.relativize(page) + ")"))
                .toList();

        assertEquals(List.of(), missing);
    }

    private static List<String> found(List<Path> pages, Pattern pattern, Predicate<String> counts) {
        List<String> found = new ArrayList<>();
        for (Path page : pages) {
            pattern.matcher(textOf(page))
                    .results()
                    .map(MatchResult::group)
                    .filter(counts)
                    .forEach(words -> found.add(page.getFileName() + ": " + words));
        }
        return found;
    }

    /** Counts as {@code wc -w} does. */
    private static long wordsOf(Stream<Path> pages) {
        return pages.flatMap(page -> Stream.of(textOf(page).strip().split(" "))).count();
    }

    /** Returns the page as one line, so that a line break cannot hide a phrase. */
    private static String textOf(Path page) {
        return String.join(" ", Pages.lines(page)).replaceAll("\\s+", " ");
    }
}
