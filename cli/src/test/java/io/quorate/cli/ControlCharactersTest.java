/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("Control characters")
@Timeout(120)
class ControlCharactersTest {
    private static final String HOSTILE = "\033]0;title\007\u009b31m\u202eabc\u2066\b";
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}&&[^\\n\\t]]");

    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    static void start() throws InterruptedException {
        server = OneNode.start(directory);
        cli().run("topic", "create", "t");
        cli().withInput(HOSTILE + ":" + HOSTILE + "\n").run("append", "t", "-k", ":");
    }

    @AfterAll
    static void stop() {
        server.close();
        server = null;
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "read t",
                "read t -k :",
                "read t -o json",
                "read t -o wide",
                "read %",
                "read t --from %",
                "read t --verbose --from %",
                "append t %",
                "topic create %",
                "log inspect %",
                "%"
            })
    @DisplayName("of records and arguments are shown as escapes on a terminal")
    void onTerminal(String command) {
        Ran ran = cli().onTerminal().run(command.replace("%", HOSTILE).split(" ", -1));

        String shown = ran.out() + ran.err();
        assertFalse(CONTROL.matcher(shown).find(), () -> CONTROL.matcher(shown).replaceAll("<RAW>"));
        assertTrue(shown.contains("\\u001b]0;title"), shown);
    }

    @Test
    @DisplayName("of records stay as they are in a pipe")
    void inPipe() {
        assertEquals(HOSTILE + "\n", cli().run("read", "t").out());
    }
}
