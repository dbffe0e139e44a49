/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.quorate.internal.v1.IssuerCommand;
import io.quorate.internal.v1.StoredIssuer;
import io.quorate.v1.AddIssuerRequest;
import io.quorate.v1.IssuerSettings;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An issuer of OpenID Connect in memory. It signs tokens, rotates keys, and answers discovery. Its keys are the same in
 * every run, cost no search for primes, and are no secret. Thread-safe.
 */
public final class TestIssuer {

    public static final String NAME = "corp";
    public static final String AUDIENCE = "quorate";
    public static final int KEYS = 16;

    /** Each prime is this much less than 2^1024. */
    private static final List<Integer> PRIMES = List.of(105, 179, 1397, 3177, 5025, 5409, 6083, 6369);

    /** The numbers of the keys that the issuer publishes. The last one signs. */
    public final List<Integer> published = new CopyOnWriteArrayList<>(List.of(0));

    /** The URLs of all calls so far. */
    public final List<String> calls = new CopyOnWriteArrayList<>();

    public volatile boolean down;

    public final String url;

    public TestIssuer() {
        this("https://issuer.test/realms/corp");
    }

    public TestIssuer(String url) {
        this.url = url;
    }

    /** @param number below {@link #KEYS} */
    public static RSAKey key(int number) {
        BigInteger p = prime(number % 4);
        BigInteger q = prime(4 + number / 4);
        BigInteger e = BigInteger.valueOf(65_537);
        BigInteger d = e.modInverse(p.subtract(BigInteger.ONE).multiply(q.subtract(BigInteger.ONE)));
        return new RSAKey.Builder(Base64URL.encode(p.multiply(q)), Base64URL.encode(e))
                .privateExponent(Base64URL.encode(d))
                .firstPrimeFactor(Base64URL.encode(p))
                .secondPrimeFactor(Base64URL.encode(q))
                .firstFactorCRTExponent(Base64URL.encode(d.mod(p.subtract(BigInteger.ONE))))
                .secondFactorCRTExponent(Base64URL.encode(d.mod(q.subtract(BigInteger.ONE))))
                .firstCRTCoefficient(Base64URL.encode(q.modInverse(p)))
                .keyID("key-" + number)
                .build();
    }

    private static BigInteger prime(int index) {
        return BigInteger.TWO.pow(1_024).subtract(BigInteger.valueOf(PRIMES.get(index)));
    }

    public int signingKey() {
        return published.get(published.size() - 1);
    }

    /** Publishes the next key, and signs with it from now on. The earlier keys stay. */
    public void rotate() {
        published.add((signingKey() + 1) % KEYS);
    }

    public void withdrawOldKeys() {
        published.retainAll(List.of(signingKey()));
    }

    public String keySet() {
        return new JWKSet(published.stream().<JWK>map(TestIssuer::key).toList()).toString();
    }

    /** Roles are in the claim {@code roles}. */
    public IssuerSettings.Builder settings() {
        return IssuerSettings.newBuilder().setUrl(url).setAudience(AUDIENCE).setRolesClaim("roles");
    }

    /** Adds this issuer with its present keys, so that no node calls it. */
    public AddIssuerRequest request() {
        return AddIssuerRequest.newBuilder()
                .setName(NAME)
                .setSettings(settings())
                .setKeys(keySet())
                .build();
    }

    /** Like {@link #request}, for a registry without a service. */
    public IssuerCommand withFixedKeys() {
        StoredIssuer.Builder row = StoredIssuer.newBuilder().setFixedKeys(true);
        published.forEach(number -> row.addKeysBuilder()
                .setId("key-" + number)
                .setAlgorithm("RS256")
                .setThumbprint("thumbprint-" + number)
                .setJwk(key(number).toPublicJWK().toJSONString()));
        return add(row);
    }

    public IssuerCommand withFetchedKeys() {
        return add(StoredIssuer.newBuilder());
    }

    private IssuerCommand add(StoredIssuer.Builder row) {
        return IssuerCommand.newBuilder()
                .setAdd(row.setName(NAME).setSettings(settings()))
                .build();
    }

    /** The user is {@code corp:user:SUBJECT}, with the roles {@code corp:role:ROLE}. */
    public String token(String subject, long expiresMillis, String... roles) {
        return sign(claims(subject, expiresMillis, roles));
    }

    /** Returns those of a valid token, for a test to change. */
    public Map<String, Object> claims(String subject, long expiresMillis, String... roles) {
        return new TreeMap<>(Map.of(
                "iss", url, "aud", AUDIENCE, "sub", subject, "exp", expiresMillis / 1_000, "roles", List.of(roles)));
    }

    public String sign(Map<String, Object> claims) {
        return sign(new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("key-" + signingKey()), claims, signingKey());
    }

    public static String sign(JWSHeader.Builder header, Map<String, Object> claims, int key) {
        try {
            JWSObject token = new JWSObject(header.build(), new Payload(JSONObjectUtils.toJSONString(claims)));
            token.sign(new RSASSASigner(key(key)));
            return token.serialize();
        } catch (JOSEException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    public record Page(int status, String body) {}

    public Page get(String asked) {
        calls.add(asked);
        if (down) {
            return new Page(503, "");
        } else if (asked.equals(url + "/.well-known/openid-configuration")) {
            return new Page(
                    200,
                    JSONObjectUtils.toJSONString(
                            Map.of("issuer", url, "jwks_uri", url + "/keys", "token_endpoint", url + "/token")));
        }
        return asked.equals(url + "/keys") ? new Page(200, keySet()) : new Page(404, "");
    }
}
