/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the code blocks of all guides on one cluster. A block that cannot run here has {@code <!-- not run: the reason
 * -->} in the line above it.
 */
@DisplayName("The guides")
@EnabledOnOs(OS.LINUX)
@Timeout(600)
@Tag("guides")
class GuidesTest {
    /** The README comes last: it kills a node. */
    private static final List<String> GUIDES = List.of(
            "docs/guides/java-client.md",
            "docs/guides/other-clients.md",
            "docs/guides/consumers.md",
            "docs/reference/groups.md",
            "docs/guides/http.md",
            "docs/guides/test-kit.md",
            "docs/guides/guarantees.md",
            "docs/reference/cli.md",
            "docs/reference/configuration.md",
            "docs/reference/errors.md",
            "docs/reference/metrics.md",
            "docs/reference/time.md",
            "docs/guides/tls.md",
            "docs/guides/operations.md",
            "README.md");

    /** This block is skipped, because the test has already started the cluster on other ports. */
    private static final Pattern STARTS_THE_CLUSTER = Pattern.compile("\\s*bin/quorate dev\\s*(#.*)?\\s*");

    private static final Pattern DEPENDENCY =
            Pattern.compile("<artifactId>quorate-client</artifactId>\\s*<version>([^<]+)</version>");
    private static final Pattern VERSION =
            Pattern.compile("<artifactId>quorate-parent</artifactId>\\s*<version>([^<]+)</version>");

    @TempDir
    static Path directory;

    private static GuideCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new GuideCluster(directory);
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @TestFactory
    @DisplayName("have commands and programs that do what the text says")
    Stream<DynamicContainer> guides() {
        return GUIDES.stream().map(guide -> DynamicContainer.dynamicContainer(guide, blocks(guide)));
    }

    private static List<DynamicTest> blocks(String guide) {
        List<DynamicTest> tests = new ArrayList<>();
        List<String> program = new ArrayList<>();
        for (CodeBlock block : CodeBlock.of(Pages.ROOT.resolve(guide))) {
            String place = guide + ":" + block.line();
            if (block.language().isEmpty()) {
                tests.add(DynamicTest.dynamicTest(
                        place, () -> fail(place + ": name the language: sh is run, text is not")));
            } else if (block.notRun().isEmpty() && block.language().equals("java")) {
                program.add(block.text());
            } else if (block.notRun().isEmpty()
                    && block.language().equals("sh")
                    && !STARTS_THE_CLUSTER.matcher(block.text()).matches()) {
                tests.add(DynamicTest.dynamicTest(place, () -> check(block, cluster.run(block.text()))));
            }
        }
        if (!program.isEmpty()) {
            tests.add(DynamicTest.dynamicTest(
                    guide + ", its Java",
                    () -> JavaSnippets.run(
                            directory, program.stream().map(cluster::here).toList())));
        }
        return tests;
    }

    /** A leader that is killed after the append has ended shows nothing. */
    private static void check(CodeBlock block, String output) {
        if (block.text().contains("dev kill leader")) {
            int killed = output.indexOf("killed node");
            int appended = output.indexOf("acknowledged 3,000,000 records");
            assertTrue(killed >= 0 && killed < appended, () -> "the leader did not die in the middle:\n" + output);
        }
    }

    @Test
    @DisplayName("name the version of the client that this build makes")
    void version() {
        String pom = String.join("\n", Pages.lines(Pages.ROOT.resolve("client/pom.xml")));
        String version =
                VERSION.matcher(pom).results().findFirst().orElseThrow().group(1);
        int named = 0;
        for (Path page : Pages.markdown()) {
            Matcher dependency = DEPENDENCY.matcher(String.join("\n", Pages.lines(page)));
            while (dependency.find()) {
                assertEquals(version, dependency.group(1), page.toString());
                named++;
            }
        }
        assertTrue(named > 0, "no page has the dependency");
    }
}
