/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.cli.local.DevKeys;
import io.quorate.cli.token.LoginFailure;
import io.quorate.cli.token.SavedLogin;
import io.quorate.cli.token.TokenCommand;
import io.quorate.client.ClientConfig;
import io.quorate.client.Credentials;
import io.quorate.client.grpc.DirectChannels;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The way to the nodes, the TLS settings and the login. They come from options, variables, a context or a dev cluster.
 *
 * <p>If a stronger source names another user, token or certificate, the whole login of the weaker source is ignored. An
 * empty option is refused, but an empty variable counts as unset.
 */
public final class Access {
    /** A setting. {@code CA_FILE} is the option {@code --ca-file}, and the variable {@code QUORATE_CA_FILE}. */
    public enum Key {
        FORWARD,
        USE_TLS,
        CA_FILE,
        SERVER_NAME,
        KEY_PASSWORD_FILE,
        CERT_FILE,
        KEY_FILE,
        USER,
        PASSWORD_FILE,
        TOKEN_COMMAND,
        TOKEN_FILE,
        /** This secret and the next have no option, since other users of a machine can see arguments. */
        PASSWORD,
        TOKEN;

        String variable() {
            return "QUORATE_" + name();
        }

        /** The option without its dashes. */
        public String word() {
            return this == USE_TLS ? "tls" : name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        boolean isFile() {
            return name().endsWith("_FILE");
        }

        boolean isSecret() {
            return this == PASSWORD || this == TOKEN;
        }
    }

    public static final Access NONE = new Access(Map.of());

    private static final Set<Key> LOGIN = EnumSet.range(Key.CERT_FILE, Key.TOKEN);

    private final Map<Key, String> values = new EnumMap<>(Key.class);

    Access(Map<Key, String> values) {
        this.values.putAll(values);
    }

    static Access ofEnvironment(CliContext context) {
        Access access = NONE;
        for (Key key : Key.values()) {
            access = access.with(key, context.environment().get(key.variable()));
        }
        return access.inDirectory(context.workingDirectory());
    }

    /** With a certificate of a dev cluster, which goes on working after a change of the password. */
    public static Access ofDev(DevKeys keys, String owner) {
        return NONE.with(Key.CA_FILE, keys.authority())
                .with(Key.CERT_FILE, keys.certificate(owner))
                .with(Key.KEY_FILE, keys.key(owner));
    }

    /** @param value null or empty: nothing changes */
    public Access with(Key key, @Nullable Object value) {
        Access changed = new Access(values);
        if (value != null && !value.toString().isEmpty()) {
            changed.values.put(key, value.toString());
        }
        return changed;
    }

    /**
     * As {@link #with}, for an option or a setting of a context. An empty one mostly stems from an unset variable of a
     * script. Skipping it could lead to plain text, or to the login of another user.
     */
    Access withGiven(Key key, @Nullable String value) {
        if ("".equals(value)) {
            throw CliException.usage("--" + key.word() + " is empty", "give it a value, or leave it out");
        }
        return with(key, value);
    }

    public Optional<String> get(Key key) {
        return Optional.ofNullable(values.get(key));
    }

    /** Makes the paths absolute. */
    Access inDirectory(Path directory) {
        Access changed = new Access(values);
        changed.values.replaceAll(
                (key, value) -> key.isFile() ? directory.resolve(value).toString() : value);
        return changed;
    }

    /**
     * Fills the gaps from weaker settings. Two logins are never mixed: a command that names another user, token or
     * certificate does not act with the weaker login. A user and a password may come from different places.
     */
    public Access over(Access weaker) {
        Access merged = new Access(weaker.values);
        if (hasLogin()) {
            merged.values.keySet().removeIf(key -> LOGIN.contains(key) && !completes(key, weaker));
        }
        merged.values.putAll(values);
        return merged;
    }

    private boolean completes(Key key, Access weaker) {
        return switch (key) {
            case USER -> hasPassword();
            case PASSWORD, PASSWORD_FILE ->
                lacksPassword()
                        && (!weaker.has(Key.USER) || weaker.get(Key.USER).equals(get(Key.USER)));
            case CERT_FILE -> has(Key.KEY_FILE) && !weaker.has(Key.KEY_FILE);
            case KEY_FILE -> has(Key.CERT_FILE) && !weaker.has(Key.CERT_FILE);
            default -> false;
        };
    }

    /** Whether there is a user without a password. */
    public boolean lacksPassword() {
        return has(Key.USER) && !hasPassword();
    }

    private boolean hasPassword() {
        return has(Key.PASSWORD) || has(Key.PASSWORD_FILE);
    }

    private boolean has(Key key) {
        return values.containsKey(key);
    }

    public boolean hasLogin() {
        return !Collections.disjoint(values.keySet(), LOGIN);
    }

    /** For requests that are open to everybody. The connection stays encrypted. */
    public Access withoutLogin() {
        Access changed = new Access(values);
        return changed.values.keySet().removeAll(LOGIN) ? changed.with(Key.USE_TLS, true) : changed;
    }

    /** The settings by the words of their options, without secrets. */
    public Map<String, String> byWord() {
        Map<String, String> words = new LinkedHashMap<>();
        values.forEach((key, value) -> {
            if (!key.isSecret()) {
                words.put(key.word(), value);
            }
        });
        return words;
    }

    /** The cluster to which a saved login belongs. */
    public SavedLogin.Cluster clusterAt(List<String> addresses) {
        return new SavedLogin.Cluster(
                addresses,
                get(Key.CA_FILE)
                        .map(file -> Path.of(file).normalize().toString())
                        .orElse(""),
                get(Key.SERVER_NAME).orElse(""));
    }

    /** @throws CliException if the settings are incomplete or contradict each other, or if a file cannot be used */
    public ClientConfig configFor(List<String> addresses) {
        if (has(Key.TOKEN_COMMAND) && (hasPassword() || has(Key.TOKEN) || has(Key.TOKEN_FILE))) {
            throw CliException.usage("--token-command excludes any other token or password", "give one of them");
        }
        return configFor(addresses, get(Key.TOKEN_COMMAND).map(TokenCommand::tokensOf));
    }

    /** @param tokens with which the client logs in */
    public ClientConfig configFor(List<String> addresses, Optional<Supplier<String>> tokens) {
        Map<String, String> variables = new HashMap<>();
        values.forEach((key, value) -> variables.put(key.variable(), value));
        tokens.ifPresent(any -> variables.put(Key.USE_TLS.variable(), "true"));
        try {
            ClientConfig secured =
                    ClientConfig.of(addresses).withForwarding(forwards()).withSecurityFrom(variables);
            ClientConfig config = tokens.map(Credentials::tokenSupplier)
                    .map(secured::withCredentials)
                    .orElse(secured);
            if (config.tls().isPresent()) {
                // Reads the certificates now, so that no verb has to expect their errors. It opens no connection.
                new DirectChannels(config).close();
            }
            return config;
        } catch (LoginFailure e) {
            throw CliException.of(e);
        } catch (IllegalArgumentException e) {
            throw CliException.usage(
                    withOptions(String.valueOf(e.getMessage())),
                    "these settings come from options, QUORATE_ variables and the context; quorate context list shows that");
        }
    }

    private boolean forwards() {
        String value = get(Key.FORWARD).orElse("false");
        return switch (value.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0" -> false;
            default ->
                throw new IllegalArgumentException(
                        Key.FORWARD.variable() + " is \"" + value + "\"; write true or false");
        };
    }

    private static String withOptions(String message) {
        String text = message;
        for (Key key : EnumSet.range(Key.CA_FILE, Key.TOKEN_FILE)) {
            text = text.replace(key.variable(), "--" + key.word());
        }
        return text;
    }
}
