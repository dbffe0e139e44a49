/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import io.quorate.raft.log.Payload;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.function.Consumer;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A password as SCRAM-SHA-256 stores it (RFC 5802, RFC 7677). As in Kafka, the password is plain UTF-8 without
 * SASLprep. {@link #derive} and {@link #matches} take milliseconds: never call them on the event loop.
 */
public record Scram(Payload salt, int iterations, Payload storedKey, Payload serverKey) {
    /** The highest number that Kafka allows. It is the same for all users, so a login's duration reveals no name. */
    public static final int ITERATIONS = 16_384;

    public static final int SALT_BYTES = 16;
    public static final int MAX_PASSWORD_BYTES = 1_024;
    private static final int MIN_PASSWORD_BYTES = 8;
    private static final int KEY_BYTES = 32;

    /** Matches no password, at the cost of a real record. A login of an unknown user is checked against it. */
    public static final Scram DECOY = new Scram(
            Payload.wrap(new byte[SALT_BYTES]),
            ITERATIONS,
            Payload.wrap(new byte[KEY_BYTES]),
            Payload.wrap(new byte[KEY_BYTES]));

    /** Says why a text cannot be a password, without quoting it. Empty if it can. */
    public static Optional<String> flawOf(String password) {
        int bytes = password.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < MIN_PASSWORD_BYTES || bytes > MAX_PASSWORD_BYTES) {
            return Optional.of(
                    "a password has " + MIN_PASSWORD_BYTES + " to " + MAX_PASSWORD_BYTES + " bytes, not " + bytes);
        }
        return password.chars().anyMatch(Character::isISOControl)
                ? Optional.of("a password must not contain line breaks or other control characters")
                : Optional.empty();
    }

    /** @param random fills an array with bytes that nobody can guess */
    public static Scram derive(String password, Consumer<byte[]> random) {
        byte[] salt = new byte[SALT_BYTES];
        random.accept(salt);
        return derive(password, salt, ITERATIONS);
    }

    public static Scram derive(String password, byte[] salt, int iterations) {
        try {
            byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, KEY_BYTES * Byte.SIZE))
                    .getEncoded();
            Mac hmac = Mac.getInstance("HmacSHA256");
            hmac.init(new SecretKeySpec(salted, hmac.getAlgorithm()));
            byte[] clientKey = hmac.doFinal("Client Key".getBytes(StandardCharsets.UTF_8));
            byte[] serverKey = hmac.doFinal("Server Key".getBytes(StandardCharsets.UTF_8));
            byte[] storedKey = MessageDigest.getInstance("SHA-256").digest(clientKey);
            return new Scram(Payload.wrap(salt.clone()), iterations, Payload.wrap(storedKey), Payload.wrap(serverKey));
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JVM cannot hash passwords with SHA-256", missing);
        }
    }

    /** Compares in constant time. */
    public boolean matches(String password) {
        Scram offered = derive(password, salt.toByteArray(), iterations);
        // HMAC pads its key with zeros, so a password with zeros at its end has the same hash.
        return MessageDigest.isEqual(storedKey.toByteArray(), offered.storedKey.toByteArray())
                && password.indexOf(0) < 0;
    }

    @Override
    public String toString() {
        return "Scram[" + iterations + " iterations]";
    }
}
