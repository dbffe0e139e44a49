/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a JVM in a real terminal, which util-linux's {@code script} makes. */
@DisplayName("A command in a terminal")
@EnabledOnOs(OS.LINUX)
@Timeout(120)
class TerminalTest {
    public static void main(String[] arguments) {
        Terminal terminal = Terminal.ofProcess();
        terminal.error("typed: " + terminal.isTyped());
    }

    /** A shell with {@code -m} has job control, as one at a prompt does. */
    @ParameterizedTest(name = "{0}")
    @DisplayName("counts as typed at a shell's prompt, and not in a script or without a shell, as under ssh -t")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            sh -mc '$COMMAND; exit'                     | true
            sh -mc 'sh -c "$COMMAND; exit"; exit'       | false
            exec $COMMAND                               | false
            """)
    void typed(String line, boolean typed) throws IOException {
        ProcessBuilder terminal = new ProcessBuilder("script", "-qec", line, "/dev/null").redirectErrorStream(true);
        terminal.environment()
                .putAll(Map.of(
                        "SHELL",
                        "/bin/sh",
                        "CLASSPATH",
                        System.getProperty("java.class.path"),
                        "COMMAND",
                        Path.of(System.getProperty("java.home"), "bin", "java")
                                + " -Dquorate.stdin.tty=true -Dquorate.stdout.tty=true -Dquorate.stderr.tty=true "
                                + TerminalTest.class.getName()));

        String printed = new String(terminal.start().getInputStream().readAllBytes(), UTF_8);

        assertTrue(printed.contains("typed: " + typed), printed);
    }
}
