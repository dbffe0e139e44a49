/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.issuer;

import io.quorate.internal.v1.StoredIssuer;
import io.quorate.v1.IssuerSettings;
import io.quorate.v1.LoginIssuer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** An issuer of OpenID Connect whose tokens log in, with its public keys. Immutable, so the login thread may read it. */
public record Issuer(StoredIssuer stored) {

    public static final String NAME_RULE =
            "an issuer's name is 1 to 32 characters of [a-z0-9-], begins with a letter, and is not dn";

    /** No other claim says for whom a token is meant. People can choose many others, or all tokens have the same. */
    public static final List<String> AUDIENCE_CLAIMS = List.of("aud", "client_id", "scope");

    private static final Pattern NAME = Pattern.compile("(?!dn$)[a-z][a-z0-9-]{0,31}");

    /** See {@code quorate.v1.IssuerKey}. */
    public record Key(String id, String algorithm, String thumbprint, String jwk) {}

    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    public String name() {
        return stored.getName();
    }

    /** Returns what administrators have set, without the outcome of any fetch. */
    public StoredIssuer asDeclared() {
        return StoredIssuer.newBuilder()
                .setName(name())
                .setSettings(stored.getSettings())
                .setFixedKeys(stored.getFixedKeys())
                .addAllKeys(stored.getFixedKeys() ? stored.getKeysList() : List.of())
                .build();
    }

    /** Changes with each setting by which tokens are judged. */
    public long stamp() {
        return stored.getStamp();
    }

    public String url() {
        return stored.getSettings().getUrl();
    }

    public String audience() {
        return stored.getSettings().getAudience();
    }

    /** Counts only for a token without {@code aud}. */
    public String audienceClaim() {
        String claim = stored.getSettings().getAudienceClaim();
        return claim.isEmpty() ? "aud" : claim;
    }

    /** Empty if only programs log in with this issuer. */
    public Optional<LoginClient> client() {
        IssuerSettings settings = stored.getSettings();
        return settings.getClientId().isEmpty()
                ? Optional.empty()
                : Optional.of(new LoginClient(LoginIssuer.newBuilder()
                        .setName(name())
                        .setUrl(url())
                        .setAudience(audience())
                        .setClientId(settings.getClientId())
                        .setScopes(settings.getScopes())
                        .setEndpoints(stored.getEndpoints())
                        .setParameters(settings.getParameters())
                        .setUseIdToken(settings.getUseIdToken())
                        .setConfidential(settings.getConfidential())
                        .setRedirectUri(settings.getRedirectUri())
                        .build()));
    }

    public ClaimPath userClaim() {
        String claim = stored.getSettings().getUserClaim();
        return new ClaimPath(claim.isEmpty() ? "sub" : claim);
    }

    /** Its text is empty if tokens have no roles. */
    public ClaimPath rolesClaim() {
        return new ClaimPath(stored.getSettings().getRolesClaim());
    }

    public boolean requiresAtJwt() {
        return stored.getSettings().getRequireAtJwt();
    }

    public List<Key> keys() {
        return stored.getKeysList().stream()
                .map(key -> new Key(key.getId(), key.getAlgorithm(), key.getThumbprint(), key.getJwk()))
                .toList();
    }

    public boolean hasKey(String thumbprint) {
        return stored.getKeysList().stream().anyMatch(key -> key.getThumbprint().equals(thumbprint));
    }

    /** Present while the keys cannot be fetched. */
    public Optional<String> trouble() {
        Instant since = Instant.ofEpochMilli(stored.getFailingSinceMs()).truncatedTo(ChronoUnit.SECONDS);
        String effect =
                stored.getKeysCount() == 0 ? "so none of its tokens logs in" : "so logins go on with the stored keys";
        return Optional.of(stored.getFailure())
                .filter(failure -> !failure.isEmpty())
                .map(failure -> "the keys of issuer \"" + name() + "\" cannot be fetched since " + since + ", " + effect
                        + ": " + failure);
    }
}
