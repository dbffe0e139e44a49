/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.oidc;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.PlainObject;
import java.util.LinkedHashMap;
import java.util.Map;

/** Tokens that have one flaw each, and must log nobody in. Without it, most would be those of an administrator. */
public final class RefusedTokens {
    /** The cluster must have this role as an administrator. */
    public static final String ROLE = "corp:role:root";

    /** The cluster must have this user disabled. */
    public static final String DISABLED = "corp:user:gone";

    private RefusedTokens() {}

    /** Returns the tokens by their flaws. */
    public static Map<String, String> of(TestIssuer issuer, long nowMillis) {
        long laterMillis = nowMillis + 3_600_000;
        Map<String, Object> valid = issuer.claims("ada", laterMillis, "root");
        String keyId = "key-" + issuer.signingKey();
        Map<String, String> tokens = new LinkedHashMap<>();
        tokens.put("wrong issuer", issuer.sign(with(valid, "iss", issuer.url + "/")));
        tokens.put("wrong audience", issuer.sign(with(valid, "aud", "another service")));
        tokens.put(
                "wrong key",
                TestIssuer.sign(
                        new JWSHeader.Builder(JWSAlgorithm.RS256).keyID(keyId), valid, issuer.signingKey() + 1));
        tokens.put(
                "wrong algorithm",
                TestIssuer.sign(new JWSHeader.Builder(JWSAlgorithm.PS256).keyID(keyId), valid, issuer.signingKey()));
        tokens.put("unsigned", new PlainObject(new Payload(valid)).serialize());
        tokens.put("expired", issuer.token("ada", nowMillis - 60_000, "root"));
        tokens.put("early", issuer.sign(with(valid, "nbf", laterMillis / 1_000 - 1)));
        tokens.put("no row", issuer.token("ada", laterMillis, "unknown"));
        tokens.put("disabled", issuer.token("gone", laterMillis, "root"));
        return tokens;
    }

    private static Map<String, Object> with(Map<String, Object> claims, String name, Object value) {
        Map<String, Object> changed = new LinkedHashMap<>(claims);
        changed.put(name, value);
        return changed;
    }
}
