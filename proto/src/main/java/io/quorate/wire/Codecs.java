/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import io.quorate.wire.jni.NativeLibrary;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Loads each codec at its first use, so that a program needs only the libraries of the codecs that it meets. */
final class Codecs {
    private static final Map<Compression, Codec> LOADED = new ConcurrentSkipListMap<>();

    private Codecs() {}

    /**
     * Returns the codec, ready for use.
     *
     * @throws CodecUnavailableException if its library is missing or cannot run here
     */
    static Codec of(Compression compression) {
        return LOADED.computeIfAbsent(compression, Codecs::load);
    }

    private static Codec load(Compression compression) {
        try {
            return switch (compression) {
                case GZIP -> new GzipCodec();
                case SNAPPY -> NativeLibrary.SNAPPY.load(() -> new SnappyCodec());
                case LZ4 -> new Lz4Codec();
                case ZSTD -> NativeLibrary.ZSTD.load(() -> new ZstdCodec());
                case NONE -> throw new IllegalArgumentException("uncompressed records need no codec");
            };
        } catch (LinkageError failure) {
            throw new CodecUnavailableException(
                    "the codec " + compression.label() + " cannot be loaded: it needs " + needsOf(compression) + " ("
                            + failure.toString().lines().findFirst().orElse("") + ")",
                    failure);
        }
    }

    private static String needsOf(Compression compression) {
        return switch (compression) {
            case SNAPPY -> "the library org.xerial.snappy:snappy-java, in version 1.1.10.13 or newer";
            case ZSTD ->
                "the library com.github.luben:zstd-jni, and a directory for its native code that is writable and not"
                        + " mounted noexec; if java.io.tmpdir is not such a directory, set TMPDIR for the quorate command,"
                        + " or start Java with -DZstdTempFolder=DIR";
            case LZ4 -> "the library at.yawk.lz4:lz4-java";
            case GZIP, NONE -> "a complete Java runtime";
        };
    }
}
