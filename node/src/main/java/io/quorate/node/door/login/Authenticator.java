/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Metadata;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.cluster.security.Token;
import io.quorate.node.cluster.security.User;
import io.quorate.node.seam.EventLoop;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the credentials of a call. An {@code authorization} header decides alone, even if it is wrong and the
 * connection has a valid certificate. Event loop only.
 */
public final class Authenticator {
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** The case of a scheme means nothing (RFC 9110, section 11.1). */
    private static final Pattern HEADER = Pattern.compile("(?i)(basic|bearer) ++(\\S{1,2048})");

    private final String cluster;
    private final Security security;
    private final SecondLook secondLook;
    private final Passwords passwords;

    /**
     * @param hashing a thread other than the loop
     * @param random fills an array with bytes that nobody can guess
     */
    public Authenticator(String cluster, Security security, EventLoop loop, Executor hashing, Consumer<byte[]> random) {
        this.cluster = cluster;
        this.security = security;
        this.secondLook = new SecondLook(security);
        this.passwords = new Passwords(security, loop, hashing, random);
    }

    /** Answers at once, unless the credentials are new to this node or wrong. */
    public void identify(Metadata headers, Origin origin, Consumer<Identity> then) {
        Iterable<String> values = headers.getAll(AUTHORIZATION);
        if (values == null) {
            origin.certificate()
                    .ifPresentOrElse(
                            certificate -> secondLook.check(
                                    () -> byCertificate(certificate), Login.class::isInstance, 0, then),
                            () -> then.accept(Stranger.WITHOUT_CREDENTIALS));
            return;
        }
        Matcher header = parse(values);
        if (!origin.encrypted()) {
            then.accept(Stranger.IN_PLAIN_TEXT);
        } else if (!header.matches()) {
            then.accept(Stranger.MALFORMED);
        } else if (header.group(1).equalsIgnoreCase("bearer")) {
            secondLook.check(() -> byToken(header.group(2)), Login.class::isInstance, 0, then);
        } else {
            byPassword(header.group(2), origin, then);
        }
    }

    /** Returns the kind and public id of the credential that decides, whether it is valid or not. Empty if there is none. */
    public static String credentialOf(Metadata headers, Origin origin) {
        Iterable<String> values = headers.getAll(AUTHORIZATION);
        if (values == null) {
            return origin.certificate().map(ClientCertificate::label).orElse("");
        }
        Matcher header = parse(values);
        if (!header.matches()) {
            return "";
        }
        return header.group(1).equalsIgnoreCase("bearer")
                ? Token.idOf(header.group(2)).map(id -> "token " + id).orElse("token")
                : "password";
    }

    private static Matcher parse(Iterable<String> values) {
        return HEADER.matcher(String.join(", ", values).strip());
    }

    private Identity byCertificate(ClientCertificate certificate) {
        return certificate
                .loginTo(cluster, security.state())
                .map(this::unlessEnded)
                .orElseGet(() ->
                        Stranger.rejected("", "the certificate does not identify one user: " + certificate.sans()));
    }

    private Identity byToken(String text) {
        AccessState state = security.state();
        return Token.idOf(text)
                .flatMap(state::token)
                .filter(token -> token.matches(text))
                .flatMap(token -> state.user(token.user()).map(user -> Login.of(user, token)))
                .map(this::unlessEnded)
                .orElseGet(() -> Stranger.rejected("", "unknown or revoked token"));
    }

    private Identity unlessEnded(Login login) {
        return login.whyInvalid(security).map(Identity.class::cast).orElse(login);
    }

    private void byPassword(String base64, Origin origin, Consumer<Identity> then) {
        String text = decode(base64).orElse("");
        int colon = text.indexOf(':');
        if (colon < 0) {
            then.accept(Stranger.MALFORMED);
        } else if (User.isName(text.substring(0, colon))) {
            passwords.check(text.substring(0, colon), text.substring(colon + 1), origin, then);
        } else {
            then.accept(Stranger.rejected("", "unknown user"));
        }
    }

    private static Optional<String> decode(String base64) {
        try {
            return Optional.of(UTF_8.newDecoder()
                    .decode(ByteBuffer.wrap(Base64.getDecoder().decode(base64)))
                    .toString());
        } catch (IllegalArgumentException | CharacterCodingException malformed) {
            return Optional.empty();
        }
    }
}
