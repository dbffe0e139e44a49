/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Decrypts private keys with the JDK's ciphers. Java itself reads only some of the parameters that OpenSSL writes.
 * A {@link NoSuchAlgorithmException} stands for an encryption that is not supported. Any other exception stands for a
 * wrong password or for damage.
 */
final class EncryptedKey {
    /** The JDK's limit for PKCS#12. More would hold up a start or a renewal for long. */
    private static final BigInteger MAX_ITERATIONS = BigInteger.valueOf(5_000_000);

    private static final int INTEGER = 0x02;
    private static final int OLD_SALT_BYTES = 8;
    private static final byte[] PBES2 = Der.objectId(1, 2, 840, 113549, 1, 5, 13);
    private static final byte[] PBKDF2 = Der.objectId(1, 2, 840, 113549, 1, 5, 12);

    /** The hashes of PBKDF2, whose ids end in 7 to 11 (RFC 8018, B.1). */
    private static final List<String> HASHES = List.of("SHA1", "SHA224", "SHA256", "SHA384", "SHA512");

    private static final List<Scheme> SCHEMES = List.of(
            new Scheme("AES-128-CBC", Der.objectId(2, 16, 840, 1, 101, 3, 4, 1, 2), "AES", 16),
            new Scheme("AES-192-CBC", Der.objectId(2, 16, 840, 1, 101, 3, 4, 1, 22), "AES", 24),
            new Scheme("AES-256-CBC", Der.objectId(2, 16, 840, 1, 101, 3, 4, 1, 42), "AES", 32),
            new Scheme("DES-EDE3-CBC", Der.objectId(1, 2, 840, 113549, 3, 7), "DESede", 24));

    /** A cipher by its names in OpenSSL, in ASN.1 and in the JDK. */
    private static final class Scheme {
        private final String name;
        private final byte[] id;
        private final String algorithm;
        private final int keyBytes;

        private Scheme(String name, byte[] id, String algorithm, int keyBytes) {
            this.name = name;
            this.id = id;
            this.algorithm = algorithm;
            this.keyBytes = keyBytes;
        }

        @SuppressWarnings("InsecureCryptoUsage") // The file names its cipher.
        byte[] decrypt(byte[] key, byte[] iv, byte[] encrypted) throws GeneralSecurityException {
            Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
            cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, 0, keyBytes, algorithm), new IvParameterSpec(iv));
            return cipher.doFinal(encrypted);
        }
    }

    private EncryptedKey() {}

    /** Decrypts the block {@code ENCRYPTED PRIVATE KEY} (RFC 5958, section 3; RFC 8018, A.2 and A.4). */
    static byte[] ofPkcs8(byte[] der, String password) throws GeneralSecurityException, IOException {
        byte[] info = Der.find(Der.SEQUENCE, der);
        byte[] algorithm = Der.find(Der.SEQUENCE, info);
        if (!Der.startsWith(algorithm, PBES2)) {
            iterationsIn(Der.find(Der.SEQUENCE, algorithm));
            return byJdk(new EncryptedPrivateKeyInfo(der), password);
        }
        List<byte[]> parts = Der.all(Der.SEQUENCE, Der.find(Der.SEQUENCE, algorithm));
        if (parts.size() != 2 || !Der.startsWith(parts.get(0), PBKDF2)) {
            throw new NoSuchAlgorithmException();
        }
        Scheme scheme = scheme(each -> Der.startsWith(parts.get(1), each.id));
        byte[] derivation = Der.find(Der.SEQUENCE, parts.get(0));
        PBEKeySpec secret = new PBEKeySpec(
                password.toCharArray(),
                Der.find(Der.OCTETS, derivation),
                iterationsIn(derivation),
                Byte.SIZE * scheme.keyBytes);
        byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmac" + hashIn(derivation))
                .generateSecret(secret)
                .getEncoded();
        return scheme.decrypt(key, Der.find(Der.OCTETS, parts.get(1)), Der.find(Der.OCTETS, info));
    }

    /** Decrypts OpenSSL's traditional form, whose header {@code DEK-Info} names the cipher and its first vector. */
    static byte[] ofTraditional(String cipher, String hexIv, byte[] encrypted, String password)
            throws GeneralSecurityException {
        Scheme scheme = scheme(each -> each.name.equals(cipher));
        byte[] iv = HexFormat.of().parseHex(hexIv);
        // OpenSSL's EVP_BytesToKey with one round. Two digests are enough for every key.
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        byte[] key = new byte[2 * md5.getDigestLength()];
        for (int filled = 0; filled < key.length; filled += md5.getDigestLength()) {
            md5.update(key, 0, filled);
            md5.update(password.getBytes(UTF_8));
            md5.update(Arrays.copyOf(iv, OLD_SALT_BYTES));
            md5.digest(key, filled, md5.getDigestLength());
        }
        return scheme.decrypt(key, iv, encrypted);
    }

    private static Scheme scheme(Predicate<Scheme> named) throws NoSuchAlgorithmException {
        return SCHEMES.stream().filter(named).findFirst().orElseThrow(NoSuchAlgorithmException::new);
    }

    private static int iterationsIn(byte[] parameters) throws NoSuchAlgorithmException {
        BigInteger iterations = new BigInteger(1, Der.find(INTEGER, parameters));
        if (iterations.compareTo(MAX_ITERATIONS) > 0) {
            throw new NoSuchAlgorithmException();
        }
        return iterations.intValue();
    }

    private static String hashIn(byte[] derivation) throws NoSuchAlgorithmException {
        Optional<byte[]> named = Der.all(Der.SEQUENCE, derivation).stream().findFirst();
        for (int i = 0; i < HASHES.size(); i++) {
            if (named.isEmpty() || Der.startsWith(named.get(), Der.objectId(1, 2, 840, 113549, 2, 7 + i))) {
                return HASHES.get(i);
            }
        }
        throw new NoSuchAlgorithmException();
    }

    @SuppressWarnings("InsecureCryptoUsage") // The file names its cipher.
    private static byte[] byJdk(EncryptedPrivateKeyInfo info, String password) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(info.getAlgName());
        cipher.init(
                Cipher.DECRYPT_MODE,
                SecretKeyFactory.getInstance(info.getAlgName()).generateSecret(new PBEKeySpec(password.toCharArray())),
                info.getAlgParameters());
        return cipher.doFinal(info.getEncryptedData());
    }
}
