/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

@DisplayName("docs/reference/cli.md")
class CommandPageTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "cli.md");
    private static final Pattern CODE = Pattern.compile("`([a-z][^`]*)`");
    private static final Pattern OPTION = Pattern.compile("(?<![\\w-])--[a-z][a-z-]*");

    @TempDir
    Path directory;

    private CommandLine root;

    @BeforeEach
    void build() {
        PrintStream nowhere = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
        Terminal terminal = new Terminal(
                new ByteArrayInputStream(new byte[0]), new ByteArrayOutputStream(), nowhere, false, false, false);
        root = CommandTree.build(new CliContext(terminal, Map.of(), directory));
    }

    /** The full names of all verbs, without those that only group others. */
    private static Stream<String> verbs(CommandLine command, String before) {
        return command.getSubcommands().entrySet().stream()
                .filter(verb -> !verb.getValue().getCommandSpec().usageMessage().hidden())
                .filter(verb -> verb.getKey().equals(verb.getValue().getCommandName()))
                .flatMap(verb -> verb.getValue().getSubcommands().isEmpty()
                        ? Stream.of(before + verb.getKey())
                        : verbs(verb.getValue(), before + verb.getKey() + " "));
    }

    private static Stream<String> options(CommandLine command) {
        Stream<String> own = command.getCommandSpec().options().stream()
                .map(OptionSpec::names)
                .flatMap(Stream::of);
        return Stream.concat(own, command.getSubcommands().values().stream().flatMap(CommandPageTest::options));
    }

    @Test
    @DisplayName("lists every verb")
    void verbs() throws IOException {
        Set<String> missing = verbs(root, "").collect(toCollection(TreeSet::new));
        // `dev` alone does the same.
        missing.remove("dev start");
        for (String line : Files.readAllLines(PAGE)) {
            Matcher code = CODE.matcher(line.startsWith("| `") ? line.split(" \\| ")[0] : "");
            while (code.find()) {
                missing.removeIf(verb -> (code.group(1) + " ").startsWith(verb + " "));
            }
        }

        assertEquals(Set.of(), missing);
    }

    @Test
    @DisplayName("names only options that exist")
    void options() throws IOException {
        Set<String> named = OPTION.matcher(Files.readString(PAGE))
                .results()
                .map(found -> found.group())
                .collect(toCollection(TreeSet::new));
        named.removeAll(options(root).collect(toCollection(TreeSet::new)));

        assertEquals(Set.of(), named);
    }
}
