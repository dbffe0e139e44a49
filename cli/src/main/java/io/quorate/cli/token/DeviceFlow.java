/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import io.quorate.cli.token.RenewedToken.Token;
import io.quorate.node.protocol.http.json.FlatJson;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Lets a person log in with any browser, while the command waits (RFC 8628). */
public final class DeviceFlow {
    private static final String GRANT = "urn:ietf:params:oauth:grant-type:device_code";
    private static final String SETUP = "the issuer needs this client id as a public client with the device flow";
    private static final long USUAL_PAUSE_SECONDS = 5;
    private static final long LONGEST_SECONDS = 1_800;

    private DeviceFlow() {}

    /**
     * @param say   gets the instructions for the person
     * @param pause waits for so many milliseconds
     * @throws LoginFailure if the person or the issuer refuses, or the code expires
     */
    public static Session run(IssuerClient issuer, String scopes, Consumer<String> say, LongConsumer pause) {
        FlatJson endpoints = issuer.discover();
        String start = endpoints.text("device_authorization_endpoint");
        if (start.isEmpty()) {
            throw LoginFailure.refused(issuer.url() + " has no device flow", "--token-command works with any issuer");
        }
        // Keycloak demands PKCE here too, if the client demands it of the console. Other issuers ignore it.
        String verifier = UUID.randomUUID() + "." + UUID.randomUUID();
        FlatJson device = issuer.post(
                start,
                "scope",
                ("openid " + scopes).strip(),
                "code_challenge",
                SavedLogin.hashOf(verifier),
                "code_challenge_method",
                "S256");
        String code = device.text("device_code");
        if (code.isEmpty()) {
            throw issuer.refusalIn(device, SETUP);
        }
        String link = device.text("verification_uri_complete");
        say.accept("open " + (link.isEmpty() ? device.text("verification_uri") : link) + " and confirm the code "
                + device.text("user_code"));

        String endpoint = endpoints.text("token_endpoint");
        long seconds = Math.max(1, device.number("interval", USUAL_PAUSE_SECONDS));
        long left = Math.min(LONGEST_SECONDS, device.number("expires_in", LONGEST_SECONDS));
        while ((left -= seconds) > 0) {
            pause.accept(seconds * 1_000);
            try {
                FlatJson answer =
                        issuer.post(endpoint, "grant_type", GRANT, "device_code", code, "code_verifier", verifier);
                switch (answer.text("error")) {
                    case "authorization_pending" -> {}
                    case "slow_down" -> seconds += USUAL_PAUSE_SECONDS;
                    default -> {
                        return new Session(issuer, endpoint, endpoints.text("revocation_endpoint"), "", Token.NONE)
                                .after(answer);
                    }
                }
            } catch (LoginFailure failure) {
                if (!failure.isPassing()) {
                    throw failure;
                }
                say.accept("warning: " + failure.getMessage());
                seconds *= 2;
            }
        }
        throw LoginFailure.refused("nobody has confirmed the code in time", "quorate login gets a new one");
    }
}
