/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.math.BigInteger;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Recognises the forms of certificates and keys that {@link Pem} cannot read. Each text follows the name of the file,
 * and ends with the cure.
 */
final class OtherForms {
    static final String GOOD_KEYS = "use P-256, P-384 or RSA";

    private static final String PKCS7_COMMAND = "openssl pkcs7 -print_certs -in FILE -out NEW_FILE";
    private static final String PLAIN_CURVE_COMMAND =
            "openssl ec -in FILE -param_enc named_curve -conv_form uncompressed -out NEW_FILE";
    private static final byte[] PKCS7 = Der.objectId(1, 2, 840, 113549, 1, 7, 2);
    private static final byte[] PKCS12_VERSION = Der.integer(BigInteger.valueOf(3));

    /** A key's algorithm is the fifth sequence in the signed part of a certificate (RFC 5280, 4.1). */
    private static final int KEY_IN_CERTIFICATE = 4;

    private OtherForms() {}

    /** For a file without any block of PEM. */
    static String ofFile(byte[] bytes, String wanted) {
        if (new String(bytes, US_ASCII).isBlank()) {
            return "is empty; copy it again";
        }
        return "is not PEM"
                + ofBinary(bytes)
                        .map(form -> ", but " + form)
                        .orElse(": it has no line -----BEGIN " + wanted + "-----; check the path");
    }

    /** For a file whose blocks are all of another kind. */
    static String ofLabel(String label, String wanted) {
        if (label.equals("PKCS7") && wanted.equals(Pem.CERTIFICATE)) {
            return "holds certificates as PKCS#7; convert them with: " + PKCS7_COMMAND;
        }
        if (label.endsWith("CERTIFICATE REQUEST") && wanted.equals(Pem.CERTIFICATE)) {
            return "holds a request for a certificate; name the certificate that the authority issues for it";
        }
        return "holds " + label + ", but no " + wanted + "; check whether two files are mixed up";
    }

    static Optional<String> ofKey(byte[] pkcs8) {
        return unlessDamaged(() -> {
            byte[] algorithm = Der.find(Der.SEQUENCE, Der.find(Der.SEQUENCE, pkcs8));
            return hasExplicitCurve(algorithm)
                    ? Optional.of("holds an EC key with explicit parameters, which Java cannot read; convert it with: "
                            + PLAIN_CURVE_COMMAND)
                    : typeOf(algorithm).map(type -> "holds a key of the type " + type + "; " + GOOD_KEYS);
        });
    }

    static Optional<String> ofCertificate(byte[] der) {
        return unlessDamaged(() -> {
            List<byte[]> parts = Der.all(Der.SEQUENCE, Der.find(Der.SEQUENCE, Der.find(Der.SEQUENCE, der)));
            return parts.stream()
                    .skip(KEY_IN_CERTIFICATE)
                    .findFirst()
                    .flatMap(OtherForms::ofPublicKey)
                    .map(form -> "holds a certificate for " + form
                            + ", which Java cannot read; have it issued again, after you convert its key with: "
                            + PLAIN_CURVE_COMMAND);
        });
    }

    private static Optional<String> ofPublicKey(byte[] key) {
        byte[] algorithm = Der.find(Der.SEQUENCE, key);
        if (hasExplicitCurve(algorithm)) {
            return Optional.of("an EC key with explicit parameters");
        }
        // After the number of unused bits, a compressed point begins with 2 or 3 (RFC 5480, 2.2).
        byte[] point = Der.find(Der.BITS, key);
        boolean compressed = Der.startsWith(algorithm, Pem.EC) && point.length > 1 && (point[1] == 2 || point[1] == 3);
        return compressed ? Optional.of("a compressed EC key") : Optional.empty();
    }

    private static boolean hasExplicitCurve(byte[] algorithm) {
        return Der.startsWith(algorithm, Pem.EC)
                && !Der.all(Der.SEQUENCE, algorithm).isEmpty();
    }

    private static Optional<String> typeOf(byte[] algorithm) {
        if (Der.startsWith(algorithm, Der.objectId(1, 3, 101, 112))) {
            return Optional.of("Ed25519");
        } else if (Der.startsWith(algorithm, Der.objectId(1, 3, 101, 113))) {
            return Optional.of("Ed448");
        } else if (Der.startsWith(algorithm, Der.objectId(1, 2, 840, 113549, 1, 1, 10))) {
            return Optional.of("RSA-PSS");
        } else if (Der.startsWith(algorithm, Der.objectId(1, 2, 840, 10040, 4, 1))) {
            return Optional.of("DSA");
        }
        return Optional.empty();
    }

    private static Optional<String> ofBinary(byte[] bytes) {
        if (Der.startsWith(bytes, HexFormat.of().parseHex("feedfeed"))
                || Der.startsWith(bytes, HexFormat.of().parseHex("cececece"))) {
            return Optional.of("a Java key store; convert it to PKCS#12 with: "
                    + "keytool -importkeystore -srckeystore FILE -destkeystore NEW_FILE -deststoretype pkcs12");
        }
        // Kubernetes shows a secret in this form.
        if (Der.startsWith(bytes, "LS0tLS1CRUdJT".getBytes(US_ASCII))) {
            return Optional.of("PEM inside base64; decode it with: openssl base64 -d "
                    + (new String(bytes, US_ASCII).strip().contains("\n") ? "" : "-A ") + "-in FILE -out NEW_FILE");
        }
        return unlessDamaged(() -> ofDer(Der.find(Der.SEQUENCE, bytes)));
    }

    private static Optional<String> ofDer(byte[] content) {
        if (Der.startsWith(content, PKCS12_VERSION)) {
            return Optional.of("PKCS#12; convert it with: openssl pkcs12 -nodes -in FILE -out NEW_FILE");
        } else if (Der.startsWith(content, PKCS7)) {
            return Optional.of("PKCS#7; convert it with: " + PKCS7_COMMAND + " -inform der");
        } else if (Der.startsWith(content, Der.integer(BigInteger.ZERO))
                || Der.startsWith(content, Der.integer(BigInteger.ONE))) {
            return Optional.of("a key as DER; convert it with: openssl pkey -inform der -in FILE -out NEW_FILE");
        } else if (Der.all(Der.SEQUENCE, content).size() == 2) {
            return Optional.of(
                    "a certificate as DER; convert it with: openssl x509 -inform der -in FILE -out NEW_FILE");
        }
        return Optional.empty();
    }

    private static Optional<String> unlessDamaged(Supplier<Optional<String>> recognise) {
        try {
            return recognise.get();
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }
}
