/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.wire.text.OddCharacter;
import io.quorate.wire.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Reads and writes certificates and private keys as PEM (RFC 7468). Text between the blocks is skipped, so one file may
 * hold both a key and its certificates. Every failure is a {@link TlsFileException}.
 */
public final class Pem {
    /** A bundle of all public authorities takes about a quarter of this. */
    private static final int MAX_FILE_BYTES = 1 << 20;

    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");
    static final String CERTIFICATE = "CERTIFICATE";
    private static final String KEY = "PRIVATE KEY";
    private static final String DAMAGED_KEY = "holds a damaged key; copy it again";
    private static final Pattern DEK_INFO = Pattern.compile("DEK-Info: *([A-Z0-9-]+),(\\p{XDigit}+)");
    private static final byte[] RSA = Der.objectId(1, 2, 840, 113549, 1, 1, 1);
    static final byte[] EC = Der.objectId(1, 2, 840, 10045, 2, 1);

    /** The line that begins or ends a block, with any kind of dashes and capitals. */
    private static final Pattern BOUNDARY = Pattern.compile("\\s*\\p{Pd}+\\p{Lu}{3,5} [\\p{Lu}\\d ]+\\p{Pd}+\\s*");

    /** The body lies between two indexes of the file's text. */
    private record Block(String label, String text, int start, int end) {
        String body() {
            return text.substring(start, end);
        }

        /** A file that is not UTF-8 may still have spaces that do not break. */
        byte[] bytes(Path file, String damaged) {
            String body = body();
            if (body.contains("\\n")) {
                throw new TlsFileException(file, "has \\n in place of line ends; replace each with a real one");
            }
            try {
                return Base64.getDecoder().decode(body.replaceAll("\\s|\u00c2?\u00a0", ""));
            } catch (IllegalArgumentException notBase64) {
                String cause = IntStream.range(start, end)
                        .filter(at -> text.charAt(at) > '\u00a0')
                        .mapToObj(at -> ": it has " + OddCharacter.at(text, at))
                        .findFirst()
                        .orElse("");
                throw new TlsFileException(file, damaged + cause, notBase64);
            }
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
            String damaged = "is damaged in certificate " + (certificates.size() + 1) + "; copy it again";
            byte[] der = block.bytes(file, damaged);
            try {
                certificates.add(parseCertificate(der));
            } catch (CertificateException | IllegalArgumentException unusable) {
                throw new TlsFileException(file, OtherForms.ofCertificate(der).orElse(damaged), unusable);
            }
        }
        return List.copyOf(certificates);
    }

    /** Reads an EC or RSA key that is not encrypted, in the form of PKCS#8, SEC1 or PKCS#1. */
    public static PrivateKey privateKey(Path file) {
        return privateKey(file, Optional.empty());
    }

    /** @param passwordFile is read only if the key is encrypted */
    static PrivateKey privateKey(Path file, Optional<Path> passwordFile) {
        List<Block> keys = blocks(file, KEY);
        if (keys.size() > 1) {
            throw new TlsFileException(file, "holds " + keys.size() + " private keys; keep only one");
        }
        Block key = keys.get(0);
        boolean encrypted = key.label().startsWith("ENCRYPTED") || key.body().contains("4,ENCRYPTED");
        if (encrypted && passwordFile.isEmpty()) {
            throw new TlsFileException(file, "holds an encrypted key; " + KeyPassword.HOW_TO_GIVE);
        }
        byte[] der = encrypted ? decrypt(file, key, passwordFile.orElseThrow()) : key.bytes(file, DAMAGED_KEY);
        try {
            der = switch (key.label()) {
                case "RSA PRIVATE KEY" -> pkcs8(RSA, Der.nothing(), der);
                case "EC PRIVATE KEY" -> pkcs8(EC, curveOf(der), der);
                default -> der;
            };
            return parseKey(der);
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            String problem = key.label().matches("(RSA |EC |ENCRYPTED )?" + KEY)
                    ? DAMAGED_KEY
                    : "holds a key of another kind (" + key.label() + "); " + OtherForms.GOOD_KEYS + ", as PKCS#8";
            throw new TlsFileException(file, OtherForms.ofKey(der).orElse(problem), unusable);
        }
    }

    private static byte[] decrypt(Path file, Block key, Path passwordFile) {
        String password = KeyPassword.read(passwordFile);
        Matcher header = DEK_INFO.matcher(key.body());
        boolean traditional = header.find();
        byte[] encrypted = (traditional
                        ? new Block(key.label(), key.text(), key.start() + header.end(), key.end())
                        : key)
                .bytes(file, DAMAGED_KEY);
        try {
            byte[] der = traditional
                    ? EncryptedKey.ofTraditional(header.group(1), header.group(2), encrypted, password)
                    : EncryptedKey.ofPkcs8(encrypted, password);
            // One wrong password in 256 yields a valid padding.
            if (Arrays.equals(der, Der.sequence(Der.find(Der.SEQUENCE, der)))) {
                return der;
            }
            throw new InvalidKeySpecException();
        } catch (NoSuchAlgorithmException unknown) {
            throw new TlsFileException(
                    file,
                    "holds a key with an encryption that is not supported, such as scrypt or over 5,000,000 rounds;"
                            + " encrypt it again with: openssl pkey -aes256 -in FILE -out NEW_FILE");
        } catch (GeneralSecurityException | IOException | IllegalArgumentException wrong) {
            throw KeyPassword.doesNotOpen(file, passwordFile);
        }
    }

    /** Returns the bytes of a file of at most 1 MiB. */
    public static byte[] bytesOf(Path file) {
        try {
            byte[] bytes = TextFile.bytesOf(file, MAX_FILE_BYTES);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new TlsFileException(file, "is larger than 1 MiB; name a PEM or PKCS#12 file");
            }
            return bytes;
        } catch (NoSuchFileException missing) {
            throw new TlsFileException(file, "does not exist; check the path", missing);
        } catch (IOException failure) {
            throw new TlsFileException(file, TextFile.whyUnreadable(failure), failure);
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
        byte[] bytes = bytesOf(file);
        String text = textOf(bytes);
        checkBoundaries(file, text);
        List<Block> all = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        int end = 0;
        while (begin.find(end)) {
            end = text.indexOf("-----END " + begin.group(1) + "-----", begin.end());
            if (end < 0) {
                throw new TlsFileException(file, "is cut off: END " + begin.group(1) + " is missing; copy it again");
            }
            all.add(new Block(begin.group(1), text, begin.end(), end));
        }
        if (all.isEmpty()) {
            throw new TlsFileException(file, OtherForms.ofFile(bytes, kind));
        }
        List<Block> wanted =
                all.stream().filter(block -> block.label().endsWith(kind)).toList();
        if (wanted.isEmpty()) {
            throw new TlsFileException(file, OtherForms.ofLabel(all.get(0).label(), kind));
        }
        return wanted;
    }

    /** A copy from a web page may have invisible characters. They mean nothing in PEM. */
    private static String textOf(byte[] bytes) {
        try {
            return OddCharacter.visible(TextFile.decode(bytes));
        } catch (IllegalArgumentException otherEncoding) {
            // PEM is ASCII. Without its zero bytes, so is UTF-16.
            return new String(bytes, ISO_8859_1).replace("\0", "");
        }
    }

    /** A block whose first line only looks right would be skipped in silence. */
    private static void checkBoundaries(Path file, String text) {
        List<String> lines = text.lines().toList();
        for (OddCharacter odd : OddCharacter.in(text)) {
            if (BOUNDARY.matcher(lines.get(odd.line() - 1)).matches()) {
                throw new TlsFileException(file, "has " + odd + "; copy it again as plain text");
            }
        }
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
            throw new TlsFileException(file, "cannot be written: " + TextFile.reasonOf(failure), failure);
        }
    }
}
