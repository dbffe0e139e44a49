/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import io.quorate.cli.token.RenewedToken.Token;
import io.quorate.node.protocol.http.json.FlatJson;

/** A person's login at an issuer. The refresh token and the endpoint for revocations may be empty. */
public record Session(
        IssuerClient issuer, String tokenEndpoint, String revocationEndpoint, String refreshToken, Token access) {
    static final String AGAIN = "quorate login logs in again";
    private static final long ASSUMED_SECONDS = 300;

    public String accessToken() {
        return access.value();
    }

    public boolean isRenewable() {
        return !refreshToken.isEmpty();
    }

    Session renewed() {
        if (!isRenewable()) {
            throw LoginFailure.refused("the login has expired", AGAIN);
        }
        return after(issuer.post(tokenEndpoint, "grant_type", "refresh_token", "refresh_token", refreshToken));
    }

    Session after(FlatJson answer) {
        if (answer.text("access_token").isEmpty()) {
            throw issuer.refusalIn(answer, AGAIN);
        }
        String next = answer.text("refresh_token");
        long millis = answer.number("expires_in", ASSUMED_SECONDS) * 1_000;
        return new Session(
                issuer,
                tokenEndpoint,
                revocationEndpoint,
                next.isEmpty() ? refreshToken : next,
                Token.lasting(answer.text("access_token"), System.currentTimeMillis(), millis));
    }

    void revoke() {
        if (isRenewable() && !revocationEndpoint.isEmpty()) {
            FlatJson answer = issuer.post(revocationEndpoint, "token", refreshToken);
            if (!answer.text("error").isEmpty()) {
                throw issuer.refusalIn(answer, "");
            }
        }
    }

    @Override
    public String toString() {
        return "a login at " + issuer.url();
    }
}
