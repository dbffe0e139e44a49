/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.node.api.Refusal;
import io.quorate.raft.log.Payload;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A password as one mechanism of SCRAM stores it (RFC 5802, RFC 7677). As in Kafka, the password is plain UTF-8 without
 * SASLprep. {@link #derive} and {@link #matches} take milliseconds: never call them on the event loop.
 */
public record Scram(Hash hash, Payload salt, int iterations, Payload storedKey, Payload serverKey) {
    /** The highest number that Kafka allows. The node uses it for all users, so a login reveals no name. */
    public static final int ITERATIONS = 16_384;

    public static final int SALT_BYTES = 16;

    /** The lowest number that Kafka's clients accept. */
    private static final int MIN_ITERATIONS = 4_096;

    private static final int MAX_SALT_BYTES = 128;

    /** The hash function of a mechanism. */
    public enum Hash {
        SHA_256(256),
        SHA_512(512);

        private final int bits;

        Hash(int bits) {
            this.bits = bits;
        }

        /** Finds the hash by the name of its {@link #mechanism}. */
        public static Optional<Hash> of(String mechanism) {
            return Stream.of(values())
                    .filter(hash -> hash.mechanism().equals(mechanism))
                    .findFirst();
        }

        public int bytes() {
            return bits / Byte.SIZE;
        }

        /** The name in SASL, such as SCRAM-SHA-256. */
        public String mechanism() {
            return "SCRAM-SHA-" + bits;
        }

        public byte[] hmac(byte[] key, String text) {
            try {
                Mac hmac = Mac.getInstance("HmacSHA" + bits);
                hmac.init(new SecretKeySpec(key, hmac.getAlgorithm()));
                return hmac.doFinal(text.getBytes(UTF_8));
            } catch (GeneralSecurityException missing) {
                throw unavailable(missing);
            }
        }

        byte[] digest(byte[] bytes) {
            try {
                return MessageDigest.getInstance("SHA-" + bits).digest(bytes);
            } catch (GeneralSecurityException missing) {
                throw unavailable(missing);
            }
        }

        private byte[] salted(String password, byte[] salt, int iterations) {
            try {
                return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
                        .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, bits))
                        .getEncoded();
            } catch (GeneralSecurityException missing) {
                throw unavailable(missing);
            }
        }

        private IllegalStateException unavailable(GeneralSecurityException cause) {
            return new IllegalStateException("this JVM cannot hash passwords with SHA-" + bits, cause);
        }
    }

    /** Matches no password, at the cost of a real record. A login of an unknown user is checked against it. */
    public static Scram decoy(Hash hash, byte[] salt) {
        Payload zeros = Payload.wrap(new byte[hash.bytes()]);
        return new Scram(hash, Payload.wrap(salt.clone()), ITERATIONS, zeros, zeros);
    }

    public static Scram derive(Hash hash, String password, byte[] salt, int iterations) {
        return ofSalted(hash, hash.salted(password, salt, iterations), salt, iterations);
    }

    /** Returns a refusal if a client has sent unfit arguments for {@link #ofSalted}. */
    public static Optional<Refusal> whyNotSalted(Hash hash, byte[] salted, byte[] salt, int iterations) {
        if (iterations < MIN_ITERATIONS || iterations > ITERATIONS) {
            return invalid(
                    "iterations",
                    "a record has " + MIN_ITERATIONS + " to " + ITERATIONS + " iterations, not " + iterations);
        }
        if (salt.length == 0 || salt.length > MAX_SALT_BYTES) {
            return invalid("salt", "a salt has 1 to " + MAX_SALT_BYTES + " bytes, not " + salt.length);
        }
        return salted.length == hash.bytes()
                ? Optional.empty()
                : invalid(
                        "salted_password",
                        "the salted password of " + hash.mechanism() + " has " + hash.bytes() + " bytes, not "
                                + salted.length);
    }

    private static Optional<Refusal> invalid(String field, String message) {
        return Optional.of(Refusal.of(Refusal.Reason.INVALID_ARGUMENT, message).with("field", field));
    }

    /** @param salted the SaltedPassword of RFC 5802, which a client has computed */
    public static Scram ofSalted(Hash hash, byte[] salted, byte[] salt, int iterations) {
        return new Scram(
                hash,
                Payload.wrap(salt.clone()),
                iterations,
                Payload.wrap(hash.digest(hash.hmac(salted, "Client Key"))),
                Payload.wrap(hash.hmac(salted, "Server Key")));
    }

    /** Compares in constant time. */
    public boolean matches(String password) {
        Scram offered = derive(hash, password, salt.toByteArray(), iterations);
        // HMAC pads its key with zeros, so a password with zeros at its end has the same hash.
        return MessageDigest.isEqual(storedKey.toByteArray(), offered.storedKey.toByteArray())
                && password.indexOf(0) < 0;
    }

    /**
     * Whether only a client that knows the password can have made this proof. It takes microseconds, and compares in
     * constant time.
     *
     * @param exchange the AuthMessage of RFC 5802
     */
    public boolean isProvenBy(byte[] proof, String exchange) {
        byte[] clientKey = hash.hmac(storedKey.toByteArray(), exchange);
        if (proof.length != clientKey.length) {
            return false;
        }
        for (int at = 0; at < proof.length; at++) {
            clientKey[at] ^= proof[at];
        }
        return MessageDigest.isEqual(storedKey.toByteArray(), hash.digest(clientKey));
    }

    /** Returns the signature by which the client sees that the server has this record. */
    public byte[] sign(String exchange) {
        return hash.hmac(serverKey.toByteArray(), exchange);
    }

    @Override
    public String toString() {
        return hash.mechanism() + "[" + iterations + " iterations]";
    }
}
