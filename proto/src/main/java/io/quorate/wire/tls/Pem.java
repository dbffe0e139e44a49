/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes certificates and private keys as PEM (RFC 7468). Text between the blocks is skipped, so one file may
 * hold both a key and its certificates. Every failure is a {@link TlsFileException}.
 */
public final class Pem {
    /** A bundle of all public authorities takes about a quarter of this. */
    private static final int MAX_FILE_BYTES = 1 << 20;

    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String KEY = "PRIVATE KEY";
    private static final byte[] RSA = Der.objectId(1, 2, 840, 113549, 1, 1, 1);
    private static final byte[] EC = Der.objectId(1, 2, 840, 10045, 2, 1);

    private record Block(String label, String body) {
        byte[] bytes() {
            return Base64.getDecoder().decode(body.replaceAll("\\s", ""));
        }

        @Override
        public String toString() {
            return label;
        }
    }

    private Pem() {}

    /** Returns the certificates in the order of the file; at least one. */
    public static List<X509Certificate> certificates(Path file) {
        List<X509Certificate> certificates = new ArrayList<>();
        for (Block block : blocks(file, CERTIFICATE)) {
            try {
                certificates.add(parseCertificate(block.bytes()));
            } catch (CertificateException | IllegalArgumentException damaged) {
                throw new TlsFileException(
                        file, "is damaged in certificate " + (certificates.size() + 1) + "; copy it again", damaged);
            }
        }
        return List.copyOf(certificates);
    }

    /** Reads an EC or RSA key that is not encrypted, in the form of PKCS#8, SEC1 or PKCS#1. */
    public static PrivateKey privateKey(Path file) {
        List<Block> keys = blocks(file, KEY);
        if (keys.size() > 1) {
            throw new TlsFileException(file, "holds " + keys.size() + " private keys; keep only one");
        }
        Block key = keys.get(0);
        if (key.label().startsWith("ENCRYPTED") || key.body().contains("4,ENCRYPTED")) {
            throw new TlsFileException(
                    file, "holds an encrypted key; decrypt it with: openssl pkey -in FILE -out NEW_FILE");
        }
        try {
            return parseKey(
                    switch (key.label()) {
                        case "RSA PRIVATE KEY" -> pkcs8(RSA, Der.nothing(), key.bytes());
                        case "EC PRIVATE KEY" -> pkcs8(EC, curveOf(key.bytes()), key.bytes());
                        default -> key.bytes();
                    });
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            throw new TlsFileException(
                    file,
                    "holds a key (" + key.label()
                            + ") that is damaged, or neither EC nor RSA; use an EC or RSA key as PKCS#8",
                    unusable);
        }
    }

    /** Returns the bytes of a file of at most 1 MiB. */
    public static byte[] bytesOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new TlsFileException(file, "is larger than 1 MiB; name a PEM file");
            }
            return bytes;
        } catch (NoSuchFileException missing) {
            throw new TlsFileException(file, "does not exist; check the path", missing);
        } catch (AccessDeniedException denied) {
            throw new TlsFileException(file, "may not be read by this user; check its owner and mode", denied);
        } catch (IOException failure) {
            throw new TlsFileException(file, "cannot be read: " + failure.getMessage(), failure);
        }
    }

    /** Replaces the file in one step. Everybody may read it. */
    public static void write(Path file, List<X509Certificate> certificates) {
        StringBuilder text = new StringBuilder();
        try {
            for (X509Certificate certificate : certificates) {
                text.append(format(CERTIFICATE, certificate.getEncoded()));
            }
        } catch (CertificateException impossible) {
            throw new IllegalStateException("a parsed certificate has an encoding", impossible);
        }
        replace(file, text.toString(), "rw-r--r--");
    }

    /** Replaces the file in one step. Only its owner may read it. */
    static void write(Path file, PrivateKey key) {
        replace(file, format(KEY, key.getEncoded()), "rw-------");
    }

    static X509Certificate parseCertificate(byte[] der) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
    }

    private static PrivateKey parseKey(byte[] pkcs8) throws GeneralSecurityException {
        try {
            return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (InvalidKeySpecException notEc) {
            return KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        }
    }

    /** The JDK reads only PKCS#8, which is an older form of key behind the name of its algorithm (RFC 5208). */
    private static byte[] pkcs8(byte[] algorithm, byte[] parameters, byte[] key) {
        return Der.sequence(Der.integer(BigInteger.ZERO), Der.sequence(algorithm, parameters), Der.octets(key));
    }

    private static byte[] curveOf(byte[] sec1) {
        return Der.find(Der.NESTED_FIELD, Der.find(Der.SEQUENCE, sec1));
    }

    private static List<Block> blocks(Path file, String kind) {
        // PEM is ASCII. Without its zero bytes, so is the UTF-16 that PowerShell writes.
        String text = new String(bytesOf(file), ISO_8859_1).replace("\0", "");
        List<Block> all = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        int end = 0;
        while (begin.find(end)) {
            end = text.indexOf("-----END " + begin.group(1) + "-----", begin.end());
            if (end < 0) {
                throw new TlsFileException(file, "is cut off: END " + begin.group(1) + " is missing; copy it again");
            }
            all.add(new Block(begin.group(1), text.substring(begin.end(), end)));
        }
        if (all.isEmpty()) {
            throw new TlsFileException(
                    file,
                    "is not PEM: it has no line -----BEGIN " + kind + "-----; convert DER or PKCS#12 with openssl");
        }
        List<Block> wanted =
                all.stream().filter(block -> block.label().endsWith(kind)).toList();
        if (wanted.isEmpty()) {
            throw new TlsFileException(
                    file,
                    "holds " + all.get(0).label() + ", but no " + kind + "; check whether two files are mixed up");
        }
        return wanted;
    }

    private static String format(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }

    private static void replace(Path file, String text, String permissions) {
        try {
            // A temporary file is private from its first moment.
            Path next = Files.createTempFile(file.toAbsolutePath().getParent(), ".pem", null);
            try {
                Files.writeString(next, text, US_ASCII, StandardOpenOption.SYNC);
                if (next.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                    Files.setPosixFilePermissions(next, PosixFilePermissions.fromString(permissions));
                }
                Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(next);
            }
        } catch (IOException failure) {
            throw new TlsFileException(file, "cannot be written: " + failure, failure);
        }
    }
}
