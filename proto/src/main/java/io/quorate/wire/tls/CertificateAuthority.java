/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * The private authority of one cluster. It issues certificates for nodes and users (RFC 5280). All keys are P-256,
 * which makes handshakes cheap. Invalid names and times cause an {@link IllegalArgumentException}. Immutable.
 */
public final class CertificateAuthority {
    /** A certificate is valid from a little earlier, so that a machine whose clock is behind accepts it. */
    private static final Duration CLOCK_MARGIN = Duration.ofHours(1);

    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration LONGEST = YEAR.multipliedBy(100);
    private static final String ROLE = ":authority";
    private static final String NAME = "Quorate authority ";
    private static final int MAX_COMMON_NAME = 64;
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final byte[] VERSION_3 = Der.value(Der.NESTED_FIELD, Der.integer(BigInteger.TWO));
    private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.objectId(1, 2, 840, 10045, 4, 3, 2));
    private static final byte[] AS_SERVER = Der.objectId(1, 3, 6, 1, 5, 5, 7, 3, 1);
    private static final byte[] AS_CLIENT = Der.objectId(1, 3, 6, 1, 5, 5, 7, 3, 2);
    private static final byte[] SIGNS_HANDSHAKES = Der.bits(7, (byte) 0x80);
    private static final byte[] SIGNS_CERTIFICATES = Der.bits(1, (byte) 0x06);

    /** The extensions in use, with their numbers under the object id 2.5.29. */
    private enum Extension {
        SUBJECT_KEY_ID(14),
        KEY_USAGE(15),
        ALTERNATIVE_NAMES(17),
        BASIC_CONSTRAINTS(19),
        AUTHORITY_KEY_ID(35),
        PURPOSES(37);

        private final int number;

        Extension(int number) {
            this.number = number;
        }

        byte[] of(byte[] value) {
            return Der.sequence(Der.objectId(2, 5, 29, number), Der.octets(value));
        }

        byte[] critical(byte[] value) {
            return Der.sequence(Der.objectId(2, 5, 29, number), Der.yes(), Der.octets(value));
        }
    }

    private record Validity(Instant from, Instant to) {
        static Validity fromNow(Duration time) {
            if (time.isNegative() || time.isZero() || time.compareTo(LONGEST) > 0) {
                throw new IllegalArgumentException("a certificate is valid for more than 0 and at most "
                        + LONGEST.toDays() + " days, not " + time.toDays());
            }
            Instant now = Instant.now();
            return new Validity(now.minus(CLOCK_MARGIN), now.plus(time));
        }
    }

    private record Party(X500Principal name, KeyPair keys) {}

    private final String cluster;
    private final CertifiedKey own;

    /** Applies to the certificates that this object issues. */
    private final Validity validity;

    private CertificateAuthority(String cluster, CertifiedKey own, Validity validity) {
        this.cluster = cluster;
        this.own = own;
        this.validity = validity;
    }

    /** Creates an authority for ten years. It issues certificates for one year. */
    public static CertificateAuthority create(String cluster) {
        return create(cluster, YEAR.multipliedBy(10));
    }

    /** Creates an authority that is valid for the given time. */
    public static CertificateAuthority create(String cluster, Duration time) {
        // The name is unique, so that a file can hold an old authority beside its successor.
        Party self = newParty(checked(cluster), NAME + HexFormat.of().toHexDigits(RANDOM.nextInt()));
        return of(certify(
                self,
                self,
                Validity.fromNow(time),
                Extension.BASIC_CONSTRAINTS.critical(Der.sequence(Der.yes(), Der.integer(BigInteger.ZERO))),
                Extension.KEY_USAGE.critical(SIGNS_CERTIFICATES),
                Extension.SUBJECT_KEY_ID.of(Der.octets(keyId(self))),
                Extension.ALTERNATIVE_NAMES.of(AlternativeNames.of(Identities.PREFIX + cluster + ROLE, List.of()))));
    }

    /** Restores an authority from its {@link #own} key. */
    public static CertificateAuthority of(CertifiedKey own) {
        String cluster = Identities.urisOf(own.certificate(), Identities.PREFIX).stream()
                .filter(uri -> uri.endsWith(ROLE) && own.certificate().getBasicConstraints() >= 0)
                .map(uri -> uri.substring(Identities.PREFIX.length(), uri.length() - ROLE.length()))
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "the authority was not made by `quorate cert init`; issue its certificates with its own tools. Or add a second authority: run `quorate cert init CLUSTER --dir NEW_DIR`, append its ca.crt to tls.ca_file on the nodes, and issue with that --dir"));
        return new CertificateAuthority(checked(cluster), own, Validity.fromNow(YEAR));
    }

    /**
     * Returns when a certificate was issued, to the second. Of another maker's authority only the start of the validity is
     * known, which may be earlier.
     */
    public static Instant issuedAt(X509Certificate certificate) {
        Instant from = certificate.getNotBefore().toInstant();
        return certificate.getIssuerX500Principal().getName().startsWith("CN=" + NAME) ? from.plus(CLOCK_MARGIN) : from;
    }

    /** The authority's key and certificate. */
    public CertifiedKey own() {
        return own;
    }

    /** The cluster that issued certificates name. */
    public String cluster() {
        return cluster;
    }

    /** Returns this authority, issuing for the given time from now. No certificate outlives its authority. */
    public CertificateAuthority validFor(Duration time) {
        return new CertificateAuthority(cluster, own, Validity.fromNow(time));
    }

    /** Returns this authority, issuing for the given period. */
    public CertificateAuthority validBetween(Instant from, Instant to) {
        return new CertificateAuthority(cluster, own, new Validity(from, to));
    }

    /** Returns this authority, issuing for another cluster. */
    public CertificateAuthority forCluster(String other) {
        return new CertificateAuthority(checked(other), own, validity);
    }

    /** Issues a node's certificate, for the names and IP addresses by which clients reach it. */
    public CertifiedKey issueNode(int id, List<String> hosts) {
        return issue("node " + id, AlternativeNames.of(Identities.node(cluster, id), hosts), AS_SERVER, AS_CLIENT);
    }

    /** Issues a user's certificate. It cannot be used for a server. */
    public CertifiedKey issueUser(String name) {
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}")) {
            throw new IllegalArgumentException(
                    "a user's name has 1 to 64 characters of [A-Za-z0-9._@-], first a letter or digit, not \"" + name
                            + "\"");
        }
        return issue("user " + name, AlternativeNames.of(Identities.user(cluster, name), List.of()), AS_CLIENT);
    }

    private CertifiedKey issue(String commonName, byte[] names, byte[]... purposes) {
        X509Certificate certificate = own.certificate();
        Instant end = certificate.getNotAfter().toInstant();
        if (end.isBefore(Instant.now())) {
            throw new IllegalArgumentException("the authority expired at " + end + "; create a new one");
        }
        Party issuer =
                new Party(certificate.getSubjectX500Principal(), new KeyPair(certificate.getPublicKey(), own.key()));
        Party subject = newParty(cluster, commonName);
        return certify(
                subject,
                issuer,
                end.isBefore(validity.to()) ? new Validity(validity.from(), end) : validity,
                Extension.BASIC_CONSTRAINTS.critical(Der.sequence()),
                Extension.KEY_USAGE.critical(SIGNS_HANDSHAKES),
                Extension.PURPOSES.of(Der.sequence(purposes)),
                Extension.SUBJECT_KEY_ID.of(Der.octets(keyId(subject))),
                Extension.AUTHORITY_KEY_ID.of(Der.sequence(Der.value(Der.PLAIN_FIELD, keyId(issuer)))),
                Extension.ALTERNATIVE_NAMES.of(names));
    }

    private static CertifiedKey certify(Party subject, Party issuer, Validity validity, byte[]... extensions) {
        BigInteger serialNumber = new BigInteger(126, RANDOM).setBit(126);
        byte[] content = Der.sequence(
                VERSION_3,
                Der.integer(serialNumber),
                ECDSA_WITH_SHA256,
                issuer.name().getEncoded(),
                Der.sequence(Der.time(validity.from()), Der.time(validity.to())),
                subject.name().getEncoded(),
                subject.keys().getPublic().getEncoded(),
                Der.value(Der.NESTED_FIELD + 3, Der.sequence(extensions)));
        try {
            byte[] signature = CertifiedKey.sign(issuer.keys().getPrivate(), content);
            byte[] signed = Der.sequence(content, ECDSA_WITH_SHA256, Der.bits(0, signature));
            return new CertifiedKey(subject.keys().getPrivate(), List.of(Pem.parseCertificate(signed)));
        } catch (GeneralSecurityException failure) {
            throw new IllegalStateException("this Java cannot sign a certificate", failure);
        }
    }

    private static Party newParty(String cluster, String commonName) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            String shown = commonName.substring(0, Math.min(commonName.length(), MAX_COMMON_NAME));
            return new Party(new X500Principal("CN=\"" + shown + "\",O=" + cluster), generator.generateKeyPair());
        } catch (GeneralSecurityException failure) {
            throw new IllegalStateException("this Java cannot make P-256 keys", failure);
        }
    }

    private static byte[] keyId(Party party) {
        try {
            return Arrays.copyOf(
                    MessageDigest.getInstance("SHA-256")
                            .digest(party.keys().getPublic().getEncoded()),
                    20);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JDK has SHA-256", impossible);
        }
    }

    private static String checked(String cluster) {
        if (!cluster.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException(
                    "a cluster's id has 1 to 64 characters of [A-Za-z0-9._-], not \"" + cluster + "\"");
        }
        return cluster;
    }
}
