/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.quorate.wire.text.FileKind;
import io.quorate.wire.text.OddCharacter;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * A password or token with which a client logs in. The client sends it with every call, and only over {@link Tls}.
 *
 * <p>A file holds the secret alone, on one line. The client looks at it every second, so the secret can be replaced
 * while the application runs. A pipe is read only once.
 *
 * <p>An open stream keeps its login until that expires. The node then ends the stream, and the client opens it again
 * with the current secret. If a file becomes unusable, the client logs that and keeps the last good content.
 *
 * <p>UNAUTHENTICATED and PERMISSION_DENIED fail a call at once. Once a missing right is granted, a producer works again
 * by itself, but a reader or consumer must be opened anew. After QUOTA_EXCEEDED the client waits as long as the node
 * says, and retries within its timeout.
 *
 * <p>Keep the logger {@code io.grpc} at INFO or above. At DEBUG, gRPC logs the headers of each call, which contain the
 * secret.
 */
public final class Credentials {
    /** RFC 6750, section 2.1. */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    /** With the user's name. In base64 this still fits into the headers that any node accepts. */
    private static final int MAX_PASSWORD_BYTES = 4_096;

    private final String description;
    private final Optional<String> user;
    private final Supplier<String> authorization;

    private Credentials(String description, Optional<String> user, Supplier<String> authorization) {
        this.description = description;
        this.user = user;
        this.authorization = authorization;
    }

    /** @throws IllegalArgumentException if the user or the password cannot be sent */
    public static Credentials password(String user, String password) {
        String header = basic(user, password);
        return new Credentials("the password of " + user, Optional.of(user), () -> header);
    }

    /** @throws IllegalArgumentException if the file has no password now */
    public static Credentials passwordFile(String user, Path file) {
        return inFile("the password of " + user, Optional.of(user), file, password -> basic(user, password));
    }

    /** @throws IllegalArgumentException if the text cannot be a token */
    public static Credentials token(String token) {
        String header = bearer(token);
        return new Credentials("a token", Optional.empty(), () -> header);
    }

    /** @throws IllegalArgumentException if the file has no token now */
    public static Credentials tokenFile(Path file) {
        return inFile("the token", Optional.empty(), file, Credentials::bearer);
    }

    /**
     * For tokens that expire soon, such as those of OpenID Connect. The client asks when it connects, and then every
     * second on a thread of its own. So the supplier should keep its token, and replace it well before it expires. If it
     * throws later on, the client logs that and keeps the last token.
     */
    public static Credentials tokenSupplier(Supplier<String> tokens) {
        requireNonNull(tokens, "tokens");
        return new Credentials("a supplied token", Optional.empty(), () -> bearer(tokens.get()));
    }

    /**
     * Reads a password or token as the client does: as UTF-8, or as UTF-16 after a byte order mark, without the line end.
     *
     * @throws IllegalArgumentException if the file cannot be read, is empty or too large, or has several lines
     */
    public static String secretIn(Path file) {
        return SecretFile.read(file);
    }

    private static Credentials inFile(String what, Optional<String> user, Path file, UnaryOperator<String> header) {
        String first = header.apply(secretIn(file));
        return new Credentials(
                what + " in " + file,
                user,
                FileKind.of(file) == FileKind.FILE ? () -> header.apply(secretIn(file)) : () -> first);
    }

    private static String basic(String user, String password) {
        // The message leaves the name out: with a colon, it probably contains the password.
        if (user.isEmpty() || user.chars().anyMatch(c -> c == ':' || Character.isISOControl(c))) {
            throw new IllegalArgumentException(
                    "the user name is empty, or has a colon or a control character; give the name and the password separately");
        }
        if (password.isEmpty()) {
            throw new IllegalArgumentException("the password of " + user + " is empty");
        }
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(bounded(user + ":" + password, MAX_PASSWORD_BYTES)
                                .getBytes(UTF_8));
    }

    private static String bearer(String token) {
        if (!TOKEN.matcher(bounded(token, SecretFile.MAX_BYTES).strip()).matches()) {
            String odd = OddCharacter.in(token).stream()
                    .findFirst()
                    .map(first -> ", such as " + first.name())
                    .orElse("");
            throw new IllegalArgumentException("the token is empty, or has characters that no token has" + odd
                    + "; copy it whole, from qrt_ or eyJ on");
        }
        return "Bearer " + token.strip();
    }

    private static String bounded(String secret, int maxBytes) {
        int bytes = secret.getBytes(UTF_8).length;
        if (bytes > maxBytes) {
            throw new IllegalArgumentException(
                    "the credentials have " + bytes + " bytes; at most " + maxBytes + " can be sent");
        }
        return secret;
    }

    /** The user whose password this is; empty for a token. */
    public Optional<String> user() {
        return user;
    }

    /**
     * The value of the header {@code authorization}, for gRPC and HTTP. It contains the secret. A file is read anew.
     *
     * @throws IllegalArgumentException if the file has no secret now
     */
    public String authorization() {
        return authorization.get();
    }

    /** Never shows the secret. */
    @Override
    public String toString() {
        return description;
    }
}
