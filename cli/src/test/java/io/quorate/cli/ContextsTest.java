/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.Access;
import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A context")
class ContextsTest {
    @TempDir
    Path directory;

    private final Map<String, String> environment = new HashMap<>(Map.of("QUORATE_CONTEXTS_FILE", "contexts.json"));

    @BeforeEach
    void add() throws IOException {
        Files.writeString(directory.resolve("secret"), "planted");
        assertEquals(
                0,
                run("context add prod -b a,b --user alice --password-file secret --use")
                        .exitCode());
    }

    private Ran run(String line) {
        return new CliUnderTest(directory, environment).run(line.split(" "));
    }

    private Bootstrap resolve(String bootstrap, String context) {
        return Bootstrap.resolve(bootstrap, context, new CliContext(null, environment, directory));
    }

    private Set<String> settings(String bootstrap, String context) {
        return resolve(bootstrap, context).access().byWord().keySet();
    }

    @Test
    @DisplayName("is saved with absolute paths and without its secret")
    void saved() throws Exception {
        String saved = Files.readString(directory.resolve("contexts.json"));

        assertTrue(saved.contains(directory.resolve("secret").toString()) && !saved.contains("planted"), saved);
        assertTrue(run("context list").out().startsWith("prod\tyes\ta:7400,b:7400\tuser=alice"));
    }

    @Test
    @DisplayName("gives its login to other addresses only if the command names it")
    void otherAddresses() throws Exception {
        assertEquals(Set.of("user", "password-file"), settings("b", null));
        assertEquals(Set.of(), settings("elsewhere", null));
        assertEquals(Set.of("user", "password-file"), settings("elsewhere", "prod"));
    }

    @Test
    @DisplayName("keeps its TLS if only some of the given addresses are its own")
    void partlyOtherAddresses() {
        assertEquals(Set.of("tls"), settings("b,elsewhere", null));
    }

    @Test
    @DisplayName("does not lend its password to another user, and wins over variables only if it is named")
    void otherLogin() throws Exception {
        environment.put("QUORATE_USER", "bob");

        assertEquals(Map.of("user", "bob"), resolve(null, null).access().byWord());
        assertEquals(Optional.of("alice"), resolve(null, "prod").access().get(Access.Key.USER));
    }

    @Test
    @DisplayName("is no longer current after its removal")
    void removed() throws Exception {
        assertEquals("the context prod", resolve(null, null).origin());

        run("context remove prod");

        assertEquals("the default", resolve(null, null).origin());
        assertEquals(4, run("context use prod").exitCode());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{'contexts': {'x': {'bootstrap': 'a', 'ca_file': 'ca.crt'}}} | x has the unknown settings [ca_file]",
                "{'contexts': {'x': {'bootstrap': 'a', 'ca-file': ''}}} | ca-file is empty",
                "{'Current': 'x', 'contexts': {'x': {'bootstrap': 'a'}}} | it has the unknown settings [Current]"
            })
    @DisplayName("with a misspelt or empty setting is refused, since it might lead to plain text:")
    void misspelt(String json, String problem) throws Exception {
        Files.writeString(directory.resolve("contexts.json"), "\uFEFF" + json.replace('\'', '"'));

        assertTrue(run("context list").err().contains(problem));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ISO-8859-1", "UTF-16LE"})
    @DisplayName("in an encoding that it does not declare is refused, so that no change saves garbled paths:")
    void encoding(String charset) throws Exception {
        Path file = directory.resolve("contexts.json");
        Files.write(file, Files.readString(file).replace("alice", "jürgen").getBytes(Charset.forName(charset)));

        assertTrue(run("context use --none").err().contains("save it as UTF-8"));
    }

    @Test
    @DisplayName("in UTF-16 with a byte order mark is read")
    void utf16() throws Exception {
        Path file = directory.resolve("contexts.json");
        Files.write(file, Files.readString(file).replace("alice", "jürgen").getBytes(UTF_16));

        assertTrue(run("context list").out().contains("jürgen"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\n\u00a0\"contexts\": {}}", "{\n\"contexts\"\u00a0: {}}"})
    @DisplayName("that fails for an invisible character is refused with that character and its line:")
    void oddCharacter(String json) throws Exception {
        Files.writeString(directory.resolve("contexts.json"), json);

        assertTrue(run("context list").err().contains("U+00A0 (no-break space) in line 2"));
    }

    @Test
    @DisplayName("that is no JSON is refused with the line, and without a Java class")
    void malformed() throws Exception {
        Files.writeString(directory.resolve("contexts.json"), "{\n\"contexts\" {}}");

        String message = run("context list").err();

        assertTrue(message.contains("line 2") && !message.contains("Exception") && !message.contains("gson"), message);
    }
}
