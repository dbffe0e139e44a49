/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.cli.token.RenewedToken.Token;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A token that expires")
class RenewedTokenTest {
    private long nowMs;
    private int attempts;
    private boolean down;
    private final List<String> notes = new ArrayList<>();
    private final Supplier<String> tokens =
            new RenewedToken(Token.NONE, this::next, () -> nowMs).explainingTo(notes::add);

    private Token next() {
        attempts++;
        if (down) {
            throw LoginFailure.unavailable("down");
        }
        return Token.lasting("token-" + attempts, nowMs, 100_000);
    }

    private String at(long millis) {
        nowMs = millis;
        return tokens.get();
    }

    @Test
    @DisplayName("is kept for half of its life, and then replaced")
    void halfLife() {
        assertEquals(List.of("token-1", "token-1", "token-2"), List.of(at(0), at(49_999), at(50_000)));
    }

    @Test
    @DisplayName("serves until its end while renewals fail, and these are five seconds apart")
    void outage() {
        at(0);
        down = true;

        assertEquals(List.of("token-1", "token-1", "token-1"), List.of(at(50_000), at(54_999), at(55_000)));
        assertEquals(3, attempts);
        assertThrows(LoginFailure.class, () -> at(100_000));
        down = false;
        assertEquals("token-5", at(105_000));
    }

    @Test
    @DisplayName("in a running command says once why it could not be renewed")
    void explained() {
        at(0);
        down = true;
        at(50_000);
        assertEquals(List.of(), notes);

        assertThrows(LoginFailure.class, () -> at(100_000));
        at(101_000);
        assertThrows(LoginFailure.class, () -> at(105_000));

        assertEquals(List.of("note: the token has expired, and its renewal fails: down"), notes);
    }

    @Test
    @DisplayName("comes from a command, which runs again only when that is due")
    void command(@TempDir Path directory) throws IOException {
        Path runs = directory.resolve("runs");
        String jwt = "e30." + Base64.getUrlEncoder().encodeToString("{\"aud\":[],\"exp\":99999999999}".getBytes(UTF_8))
                + ".x";
        Supplier<String> printed = TokenCommand.tokensOf("cat; echo >>'" + runs + "'; echo " + jwt);

        assertEquals(List.of(jwt, jwt), List.of(printed.get(), printed.get()));
        assertEquals("\n", Files.readString(runs));
    }

    @ParameterizedTest(name = "{0}")
    @DisplayName("is not taken from a command that fails, and the refusal quotes no output")
    @CsvSource(delimiter = '|', textBlock = """
            echo planted; exit 3 | has ended with code 3
            true                 | has printed nothing
            echo Bearer planted  | has printed more than a token
            yes planted          | has printed more than 12288 bytes
            """)
    void badCommand(String command, String problem) {
        LoginFailure failure = assertThrows(LoginFailure.class, TokenCommand.tokensOf(command)::get);

        assertEquals("--token-command " + problem, failure.getMessage());
    }
}
