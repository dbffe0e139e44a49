/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.token.RenewedToken.Token;
import io.quorate.node.protocol.http.json.FlatJson;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Gets tokens from the user's command, such as {@code kubectl create token}. */
public final class TokenCommand {
    private static final int MAX_BYTES = 12 << 10;
    private static final long WAIT_SECONDS = 60;

    /** For a token that does not tell its end. */
    private static final long ASSUMED_MILLIS = 120_000;

    /** The command may return an old token again and again. */
    private static final long LEAST_MILLIS = 4_000;

    private TokenCommand() {}

    /** The supplier throws {@link LoginFailure}. */
    public static Supplier<String> tokensOf(String command) {
        return new RenewedToken(Token.NONE, () -> dated(run(command)), System::currentTimeMillis);
    }

    private static String run(String command) {
        try {
            Process process = new ProcessBuilder("sh", "-c", command)
                    .redirectError(Redirect.INHERIT)
                    .start();
            try (InputStream output = process.getInputStream()) {
                // The standard input of this process may have records.
                process.getOutputStream().close();
                // A token fits into the pipe. A command that prints more is stopped at once.
                for (long waited = 0; !process.waitFor(1, TimeUnit.SECONDS) && output.available() <= MAX_BYTES; ) {
                    if (++waited == WAIT_SECONDS) {
                        throw failed("has not ended after " + WAIT_SECONDS + " s");
                    }
                }
                if (output.available() > MAX_BYTES) {
                    throw failed("has printed more than " + MAX_BYTES + " bytes");
                }
                if (process.exitValue() != 0) {
                    throw failed("has ended with code " + process.exitValue());
                }
                return new String(output.readNBytes(output.available()), UTF_8).strip();
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        } catch (IOException e) {
            throw failed("cannot run: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failed("was interrupted");
        }
    }

    private static Token dated(String token) {
        if (!token.matches("[\\w.~+/=-]+")) {
            throw failed(token.isEmpty() ? "has printed nothing" : "has printed more than a token");
        }
        long now = System.currentTimeMillis();
        long expires = claimsOf(token).number("exp", (now + ASSUMED_MILLIS) / 1_000) * 1_000;
        return Token.lasting(token, now, Math.max(LEAST_MILLIS, expires - now));
    }

    private static FlatJson claimsOf(String token) {
        String[] parts = token.split("\\.", -1);
        try {
            return new FlatJson(
                    parts.length == 3 ? new String(Base64.getUrlDecoder().decode(parts[1]), UTF_8) : "");
        } catch (IllegalArgumentException noJwt) {
            return new FlatJson("");
        }
    }

    private static LoginFailure failed(String problem) {
        return LoginFailure.refused(
                "--token-command " + problem, "the command must print the token alone, and end with code 0");
    }
}
