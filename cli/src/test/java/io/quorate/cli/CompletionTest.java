/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A script in place of the command prints its arguments, and knows two topics and three nodes. */
@Tag("tools")
@DisplayName("Completion in the shell")
class CompletionTest {
    private static final String STAND_IN = """
            #!/bin/sh
            [ "$1" = names ] || { printf '<%s>' "$@"; echo; exit; }
            [ "$4 $5" = "--context=prod --token-file=$HOME/token" ] && { echo secured; exit; }
            case "$4" in "" | --bootstrap=127.0.0.1:9) ;; *) exit 1 ;; esac
            case $2 in NODE) names='1 2 3' ;; *) names='demo orders' ;; esac
            for name in $names; do
                case $name in "$3"*) echo "$name" ;; esac
            done
            """;

    @TempDir
    static Path directory;

    /** Once for all tests, because each script takes the whole tree of commands to print. */
    @BeforeAll
    static void install() throws IOException {
        Path command = Files.writeString(
                Files.createDirectory(directory.resolve("bin")).resolve("quorate"), STAND_IN);
        Files.setPosixFilePermissions(command, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String shell : List.of("bash", "zsh", "fish")) {
            Files.writeString(
                    directory.resolve("completion." + shell),
                    new CliUnderTest(directory, Map.of())
                            .run("completion", shell)
                            .out());
        }
        Files.createFile(directory.resolve("app.log"));
        Files.createFile(directory.resolve("two words.log"));
        Files.createFile(directory.resolve("node.yaml"));
    }

    @ParameterizedTest(name = "{0}⇥ becomes {1}")
    @CsvSource({
        "quorate topic des, <topic><describe>",
        "quorate append demo app, <append><demo><app.log>",
        "quorate append demo app.log two, <append><demo><app.log><two words.log>",
        "quorate append or, <append><orders>",
        "quorate append -b 127.0.0.1:9 or, <append><-b><127.0.0.1:9><orders>",
        "quorate read --context prod --token-file=~/token se, <read><--context><prod><--token-file=~/token><secured>",
        "quorate topic rm or, <topic><rm><orders>",
        "quorate topic create or, <topic><create><or>",
        "quorate append --output js, <append><--output><json>",
        "quorate append --output=js, <append><--output=json>",
        "quorate append --key-se, <append><--key-separator>",
        "quorate server --config no, <server><--config><node.yaml>",
        "quorate server --config=no, <server><--config=node.yaml>",
        "quorate dev kill lea, <dev><kill><leader>",
        "quorate dev --port 9700 sta, <dev><--port><9700><sta>",
        "quorate read demo --replica any --li, <read><demo><--replica><any><--limit>",
        "bin/quorate explain or, <explain><orders>"
    })
    @DisplayName("completes verbs, options, their values, files, and names in the cluster")
    void bash(String typed, String received) throws Exception {
        assertEquals(List.of(received), typeIntoBash(typed + "\t"));
    }

    @Test
    @DisplayName("leaves an unknown word unchanged")
    void nothing() throws Exception {
        assertEquals(List.of("<topic><create><app>"), typeIntoBash("quorate topic create app\t"));
    }

    @Test
    @DisplayName("works in zsh")
    void zsh() throws Exception {
        // zsh only completes on a terminal, so one zsh provides a terminal for another.
        String script = """
                zmodload zsh/zpty
                zpty inner 'TERM=dumb zsh -f -i'
                zpty -w inner 'autoload -Uz compinit; compinit -u -D; . ./completion.zsh; print -r READ''Y'
                zpty -r inner output '*READY*'
                for line; do
                    zpty -w inner "$line"$'\t'
                    zpty -r inner output '*<*>[[:space:]]*'
                    print -r -- "$output"
                done
                zpty -d inner
                """;
        List<String> shell = new ArrayList<>(List.of("zsh", "-f", "-c", script, "zsh"));
        shell.addAll(List.of(
                "quorate topic des",
                "quorate append demo two",
                "quorate append -b 127.0.0.1:9 or",
                "quorate append --output=js",
                "quorate server --config=no"));

        assertEquals(
                List.of(
                        "<topic><describe>",
                        "<append><demo><two words.log>",
                        "<append><-b><127.0.0.1:9><orders>",
                        "<append><--output=json>",
                        "<server><--config=node.yaml>"),
                run(shell, "").stream()
                        .map(String::strip)
                        .filter(line -> line.startsWith("<"))
                        .toList());
    }

    @ParameterizedTest(name = "{0}⇥ offers {1}")
    @CsvSource({
        "quorate topic des, describe",
        "quorate append demo two, two words.log",
        "quorate append -b 127.0.0.1:9 or, orders",
        "quorate append --output=js, --output=json",
        "quorate read --context=prod --token-file ~/token se, secured",
        "quorate server --config=no, --config=node.yaml",
        "quorate topic create app, ''"
    })
    @DisplayName("works in fish")
    void fish(String typed, String offered) throws Exception {
        String script = ". ./completion.fish; complete -C $argv[1]";

        assertEquals(
                offered,
                String.join(" ", run(List.of("fish", "--no-config", "-c", script, typed), ""))
                        .strip());
    }

    /** The arguments that the command received for the typed line, each in angle brackets. */
    private List<String> typeIntoBash(String line) throws IOException, InterruptedException {
        List<String> output =
                run(List.of("bash", "--norc", "--noprofile", "-i"), "PS1=\n. ./completion.bash\n" + line + "\nexit\n");
        return output.stream().filter(each -> each.startsWith("<")).toList();
    }

    private List<String> run(List<String> shell, String input) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(shell).directory(directory.toFile()).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.put("PATH", directory.resolve("bin") + ":" + environment.get("PATH"));
        environment.put("HOME", directory.toString());
        environment.put("INPUTRC", "/dev/null");
        environment.put("TERM", "dumb");
        Process process = builder.start();
        process.getOutputStream().write(input.getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output.lines().toList();
    }
}
