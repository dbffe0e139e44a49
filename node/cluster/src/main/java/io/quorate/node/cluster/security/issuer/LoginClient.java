/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.issuer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.quorate.v1.IssuerAnswer;
import io.quorate.v1.IssuerForm;
import io.quorate.v1.LoginIssuer;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the forms of a person's login at an issuer, and reads the answers. The nodes and the command share it. */
public record LoginClient(LoginIssuer issuer) {

    public static final String CODE_GRANT = "authorization_code";
    public static final String REFRESH_GRANT = "refresh_token";
    public static final String DEVICE_GRANT = "urn:ietf:params:oauth:grant-type:device_code";

    public static final String REDIRECT_RULE =
            "the redirect URI is http://localhost or http://127.0.0.1, with a port and a path if the issuer needs them";

    private static final Pattern REDIRECT =
            Pattern.compile("http://(?:localhost|127\\.0\\.0\\.1)(?::([1-9]\\d{0,4}))?(?:/[\\w./~-]*)?");

    /** These decide who gets the code and the tokens. */
    private static final Pattern RESERVED = Pattern.compile(
            "client_.*|code.*|response_.*|request(_uri)?|redirect_uri|scope|state|grant_type|device_code|(refresh_)?token");

    private static final Pattern PARAMETER = Pattern.compile("([a-z][a-z0-9_]*)=((?:[^%]|%\\p{XDigit}{2})*+)");

    private static final int ASSUMED_SECONDS = 300;
    private static final int MAX_DESCRIPTION_LENGTH = 500;

    /** A shorter text is no secret, and may be a part of any word. */
    private static final int MIN_SECRET_LENGTH = 8;

    /** @throws IllegalArgumentException if the text is no value for the setting {@code parameters} */
    public static Map<String, String> parametersIn(String text) {
        Map<String, String> parameters = new TreeMap<>();
        for (String part : text.isEmpty() ? new String[0] : text.split("&", -1)) {
            Matcher parameter = PARAMETER.matcher(part);
            if (!parameter.matches()) {
                throw new IllegalArgumentException("a parameter is NAME=VALUE as in a URL, with a name in lower case");
            }
            String name = parameter.group(1);
            if (RESERVED.matcher(name).matches()) {
                throw new IllegalArgumentException("the login itself sets the parameter " + name + "; leave it out");
            } else if (parameters.put(name, URLDecoder.decode(parameter.group(2), UTF_8)) != null) {
                throw new IllegalArgumentException("the parameter " + name + " is given twice; leave one out");
            }
        }
        return parameters;
    }

    /** Returns the port of an address for the command's code flow, and 0 for any port. Empty for any other address. */
    public static Optional<Integer> portOf(String redirectUri) {
        return Optional.of(REDIRECT.matcher(redirectUri))
                .filter(Matcher::matches)
                .map(uri -> uri.group(1) == null ? 0 : Integer.parseInt(uri.group(1)))
                .filter(port -> port <= 65_535);
    }

    /** Writes fields as a query, or as the body of a post. */
    public static String encode(Map<String, String> fields) {
        return fields.entrySet().stream()
                .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
                .collect(Collectors.joining("&"));
    }

    /** Entra refuses a renewal without the scopes, if one registration is both the client and the API. */
    public static IssuerForm renewal(String refreshToken, String scope) {
        return IssuerForm.newBuilder()
                .setGrantType(REFRESH_GRANT)
                .setRefreshToken(refreshToken)
                .setScope(scope)
                .build();
    }

    /** An issuer may grant fewer scopes than a login asks for. It then takes the renewal only without them (RFC 6749, section 6). */
    public static Optional<IssuerForm> secondTry(IssuerForm form, IssuerAnswer answer) {
        return form.getGrantType().equals(REFRESH_GRANT)
                        && !form.getScope().isEmpty()
                        && answer.getError().equals("invalid_scope")
                ? Optional.of(form.toBuilder().clearScope().build())
                : Optional.empty();
    }

    /** Returns the issuer's own words for its refusal. */
    public static String reasonIn(IssuerAnswer answer) {
        return answer.getError() + (answer.getErrorDescription().isEmpty() ? "" : ": " + answer.getErrorDescription());
    }

    public String scope() {
        return ("openid " + issuer.getScopes()).strip();
    }

    /** Completes a sentence about the issuer, if its answer has no token. */
    public String lackOfToken() {
        return issuer.getUseIdToken() ? "has sent no ID token" : "has sent no token";
    }

    /** Completes a sentence about the issuer, if it cannot take this form. */
    public Optional<String> lackOfEndpoint(IssuerForm form) {
        return endpointFor(form).isEmpty()
                ? Optional.of("has no endpoint for " + (form.getToken().isEmpty() ? "this login" : "revocations"))
                : Optional.empty();
    }

    public String endpointFor(IssuerForm form) {
        if (!form.getToken().isEmpty()) {
            return issuer.getEndpoints().getRevocation();
        }
        return form.getGrantType().isEmpty()
                ? issuer.getEndpoints().getDeviceAuthorization()
                : issuer.getEndpoints().getToken();
    }

    /** Returns all fields but the secret. Of the parameters, a request for tokens repeats only the resource (RFC 8707). */
    public Map<String, String> fieldsOf(IssuerForm form) {
        Map<String, String> fields = form.getToken().isEmpty() ? parametersIn(issuer.getParameters()) : new TreeMap<>();
        if (!form.getGrantType().isEmpty()) {
            fields.keySet().retainAll(List.of("resource"));
        }
        form.getAllFields().forEach((field, value) -> fields.put(field.getName(), (String) value));
        fields.put("client_id", issuer.getClientId());
        return fields;
    }

    /** Empty if the issuer has neither agreed nor refused. Nothing else of such a body is for a caller without a login. */
    public Optional<IssuerAnswer> answerTo(IssuerForm form, int status, String body) {
        Map<String, Object> json = membersOf(body);
        if (text(json, "error").matches("[a-z_]{1,40}") && status < 500 && status != 429) {
            return Optional.of(refusal(form, text(json, "error"), text(json, "error_description")));
        }
        String token = text(json, issuer.getUseIdToken() ? "id_token" : "access_token");
        int seconds = number(json, "expires_in", token.isEmpty() ? 0 : ASSUMED_SECONDS);
        return status / 100 != 2 || !text(json, "error").isEmpty()
                ? Optional.empty()
                : Optional.of(IssuerAnswer.newBuilder()
                        .setToken(token)
                        .setExpiresIn(issuer.getUseIdToken() ? lifeOf(token, seconds) : seconds)
                        .setRefreshToken(text(json, "refresh_token"))
                        .setDeviceCode(text(json, "device_code"))
                        .setUserCode(text(json, "user_code"))
                        // The last name is Google's.
                        .setVerificationUri(
                                Stream.of("verification_uri_complete", "verification_uri", "verification_url")
                                        .map(name -> text(json, name))
                                        .filter(link -> !link.isEmpty())
                                        .findFirst()
                                        .orElse(""))
                        .setInterval(number(json, "interval", 0))
                        .build());
    }

    /** The description goes to pages, terminals and the log. Some issuers quote the token that they refuse. */
    public static IssuerAnswer refusal(IssuerForm form, String error, String description) {
        String text = description;
        for (String secret : List.of(form.getCode(), form.getDeviceCode(), form.getRefreshToken(), form.getToken())) {
            text = secret.length() < MIN_SECRET_LENGTH ? text : text.replace(secret, "...");
        }
        return IssuerAnswer.newBuilder()
                .setError(error)
                .setErrorDescription(
                        Ascii.truncate(text.replaceAll("[\\p{C}\\p{Z}]+", " ").strip(), MAX_DESCRIPTION_LENGTH, "..."))
                .build();
    }

    /** {@code expires_in} is about the access token, and an ID token may end sooner. */
    private static int lifeOf(String idToken, int otherwise) {
        try {
            JWTClaimsSet claims = SignedJWT.parse(idToken).getJWTClaimsSet();
            long seconds = Duration.between(
                            claims.getIssueTime().toInstant(),
                            claims.getExpirationTime().toInstant())
                    .toSeconds();
            return (int) Math.max(1, Math.min(seconds, Integer.MAX_VALUE));
        } catch (ParseException | RuntimeException incomplete) {
            return otherwise;
        }
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    private static Map<String, Object> membersOf(String body) {
        try {
            return new TreeMap<>(JSONObjectUtils.parse(body));
        } catch (ParseException | RuntimeException malformed) {
            return Map.of();
        }
    }

    private static String text(Map<String, Object> json, String name) {
        return json.get(name) instanceof String text ? text : "";
    }

    /** Some issuers send numbers as strings. */
    private static int number(Map<String, Object> json, String name, int otherwise) {
        String digits = String.valueOf(json.get(name));
        return digits.matches("[0-9]{1,9}") ? Integer.parseInt(digits) : otherwise;
    }
}
