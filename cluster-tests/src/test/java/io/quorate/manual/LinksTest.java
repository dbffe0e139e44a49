/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@DisplayName("The manual")
class LinksTest {
    private static final Pattern INLINE_CODE = Pattern.compile("(`+)(?!`).*?(?<!`)\\1(?!`)");
    private static final Pattern LINK = Pattern.compile("]\\(\\s*<?([^)\\s>]+)>?(?:\\s+\"[^\"]*\")?\\s*\\)");
    private static final Pattern DEFINITION = Pattern.compile("^\\s{0,3}\\[[^]]+]:\\s*<?(\\S+?)>?(?:\\s.*)?$");
    private static final Pattern WITH_SCHEME = Pattern.compile("^[a-z][a-z0-9+.-]*:.*");

    /** A page as code, comments, messages and configurations name it. */
    private static final Pattern MENTION = Pattern.compile("\\bdocs/[A-Za-z0-9_/-]+\\.md(?:#([a-z0-9_-]+))?");

    private static final Pattern TEST = Pattern.compile("`([A-Z]\\w+(?:Test|[a-z]IT))`");
    private static final Pattern METRIC = Pattern.compile("\\bquorate_[a-z_]*[a-z]\\b");
    private static final Pattern OF_HISTOGRAM = Pattern.compile("_(count|sum|bucket)$");

    private static final Set<String> SOURCES =
            Set.of("java", "proto", "xml", "yml", "yaml", "sh", "service", "md", "txt", "html", "json", "js");

    private static final int LEAST_PAGES = 10;

    @TestFactory
    @DisplayName("has no relative link that leads nowhere")
    Stream<DynamicTest> links() {
        List<Path> pages = Pages.markdown();
        assertTrue(pages.size() >= LEAST_PAGES, () -> "looked for pages in the wrong place, and found " + pages);
        return pages.stream()
                .map(page -> DynamicTest.dynamicTest(
                        Pages.ROOT.relativize(page).toString(), () -> assertEquals(List.of(), deadLinks(page))));
    }

    @Test
    @DisplayName("has an index that links to every page")
    void index() {
        Path docs = Pages.ROOT.resolve("docs");
        Path index = docs.resolve("README.md");
        String links = String.join(" ", Pages.lines(index));

        List<Path> missing = Pages.markdown().stream()
                .filter(page -> page.startsWith(docs) && !page.equals(index))
                .filter(page -> !links.contains("](" + docs.relativize(page) + ")"))
                .toList();

        assertEquals(List.of(), missing);
    }

    @Test
    @DisplayName("has every page that code, messages and configurations name")
    void mentions() {
        List<String> dead = new ArrayList<>();
        for (Path file : Pages.files(LinksTest::isText)) {
            List<String> lines = Pages.lines(file);
            for (int i = 0; i < lines.size(); i++) {
                Matcher mention = MENTION.matcher(lines.get(i));
                while (mention.find()) {
                    Path page = Pages.ROOT.resolve(mention.group().replaceFirst("#.*", ""));
                    check(page, mention.group(1), Pages.ROOT.relativize(file) + ":" + (i + 1), dead);
                }
            }
        }
        assertEquals(List.of(), dead);
    }

    @Test
    @DisplayName("names no test that does not exist")
    void tests() {
        Set<String> tests = Pages.files(name -> name.endsWith(".java")).stream()
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());

        assertEquals(Set.of(), named(TEST, Pages.markdown(), name -> !tests.contains(name)));
    }

    @Test
    @DisplayName("names no metric that docs/reference/metrics.md does not have")
    void metrics() {
        Path reference = Pages.ROOT.resolve("docs/reference/metrics.md");
        Set<String> metrics = named(METRIC, List.of(reference), name -> true);
        List<Path> others = Pages.markdown().stream()
                .filter(page -> !page.equals(reference))
                .toList();

        Set<String> unknown = named(
                METRIC,
                others,
                name -> !metrics.contains(OF_HISTOGRAM.matcher(name).replaceAll("")));

        assertEquals(Set.of(), unknown);
    }

    private static Set<String> named(Pattern pattern, List<Path> pages, Predicate<String> counts) {
        Set<String> names = new TreeSet<>();
        for (Path page : pages) {
            for (String line : Pages.lines(page)) {
                pattern.matcher(line)
                        .results()
                        .map(found -> found.group(found.groupCount()))
                        .filter(counts)
                        .forEach(names::add);
            }
        }
        return names;
    }

    /** Scripts have no extension. */
    private static boolean isText(String name) {
        int dot = name.lastIndexOf('.');
        return dot < 0 || SOURCES.contains(name.substring(dot + 1));
    }

    private static List<String> deadLinks(Path page) {
        List<String> dead = new ArrayList<>();
        List<String> lines = Pages.prose(page);
        for (int i = 0; i < lines.size(); i++) {
            String text = INLINE_CODE.matcher(lines.get(i)).replaceAll("");
            for (Pattern kind : List.of(LINK, DEFINITION)) {
                Matcher link = kind.matcher(text);
                while (link.find()) {
                    if (!WITH_SCHEME.matcher(link.group(1)).matches()) {
                        URI target = URI.create(link.group(1));
                        Path file = target.getPath().isEmpty()
                                ? page
                                : page.resolveSibling(target.getPath()).normalize();
                        check(file, target.getFragment(), "line " + (i + 1) + ", " + target, dead);
                    }
                }
            }
        }
        return dead;
    }

    /** A link must stay inside the source tree, because a reader has nothing else. */
    private static void check(Path file, String anchor, String where, List<String> dead) {
        if (!file.startsWith(Pages.ROOT) || !Files.exists(file)) {
            dead.add(where + ": there is no such file");
        } else if (anchor != null && !Pages.anchors(file).contains(anchor)) {
            dead.add(where + ": the page has no heading #" + anchor);
        }
    }
}
