/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads TLS and credentials from environment variables. An empty variable counts as a missing one. */
final class SecurityVariables {
    private static final String USE_TLS = "QUORATE_USE_TLS";
    private static final String CA_FILE = "QUORATE_CA_FILE";
    private static final String SERVER_NAME = "QUORATE_SERVER_NAME";
    private static final String CERT_FILE = "QUORATE_CERT_FILE";
    private static final String KEY_FILE = "QUORATE_KEY_FILE";
    private static final String KEY_PASSWORD_FILE = "QUORATE_KEY_PASSWORD_FILE";
    private static final String USER = "QUORATE_USER";
    private static final String PASSWORD = "QUORATE_PASSWORD";
    private static final String PASSWORD_FILE = "QUORATE_PASSWORD_FILE";
    private static final String TOKEN = "QUORATE_TOKEN";
    private static final String TOKEN_FILE = "QUORATE_TOKEN_FILE";

    private final Map<String, String> variables;

    SecurityVariables(Map<String, String> variables) {
        this.variables = variables;
    }

    ClientConfig applyTo(ClientConfig config) {
        Optional<Credentials> credentials = credentials();
        Tls before = config.tls().orElseGet(Tls::trustingJvm);
        Tls tls = new Tls(
                file(CA_FILE).or(before::caFile),
                identity().or(before::identity),
                text(SERVER_NAME).or(before::serverName),
                file(KEY_PASSWORD_FILE).or(before::keyPasswordFile));
        boolean encrypted = asksForTls() || credentials.isPresent() || !tls.equals(before);
        ClientConfig result = encrypted ? config.withTls(tls) : config;
        return credentials.map(result::withCredentials).orElse(result);
    }

    private boolean asksForTls() {
        String value = text(USE_TLS).orElse("false");
        return switch (value.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0" -> false;
            default -> throw new IllegalArgumentException(USE_TLS + " is \"" + value + "\"; write true or false");
        };
    }

    private Optional<Tls.Identity> identity() {
        needs(CERT_FILE, KEY_FILE);
        needs(KEY_FILE, CERT_FILE);
        return file(CERT_FILE)
                .map(certificate -> new Tls.Identity(certificate, file(KEY_FILE).orElseThrow()));
    }

    private Optional<Credentials> credentials() {
        List<String> secrets = Stream.of(PASSWORD, PASSWORD_FILE, TOKEN, TOKEN_FILE)
                .filter(this::has)
                .toList();
        if (secrets.size() > 1) {
            throw new IllegalArgumentException(String.join(" and ", secrets) + " exclude each other; give one of them");
        }
        needs(USER, PASSWORD_FILE, PASSWORD);
        needs(PASSWORD, USER);
        needs(PASSWORD_FILE, USER);
        String user = text(USER).orElse("");
        return text(PASSWORD)
                .map(password -> Credentials.password(user, password))
                .or(() -> file(PASSWORD_FILE).map(file -> Credentials.passwordFile(user, file)))
                .or(() -> text(TOKEN).map(Credentials::token))
                .or(() -> file(TOKEN_FILE).map(Credentials::tokenFile));
    }

    private void needs(String name, String... anyOf) {
        if (has(name) && Stream.of(anyOf).noneMatch(this::has)) {
            throw new IllegalArgumentException(name + " needs " + String.join(" or ", anyOf));
        }
    }

    private boolean has(String name) {
        return text(name).isPresent();
    }

    private Optional<Path> file(String name) {
        return text(name).map(Path::of);
    }

    private Optional<String> text(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
    }
}
