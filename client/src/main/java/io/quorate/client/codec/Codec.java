/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import static java.util.Objects.requireNonNull;

import java.io.IOException;

/**
 * Converts keys or values of one type to bytes and back. It must be thread-safe, and its results must depend on its
 * arguments alone: a record that it has refused once is not tried again. {@link ProtobufCodec} serves protobuf messages.
 */
public interface Codec<T> {
    /** One direction of a codec. */
    @FunctionalInterface
    interface Conversion<F, T> {
        T convert(F from) throws IOException;
    }

    /** Any exception means that the object has no encoding. */
    byte[] encode(T object) throws IOException;

    /** Any exception means that the bytes are no such object, and so does a result of null. Must not change the bytes. */
    T decode(byte[] bytes) throws IOException;

    /** Strict UTF-8: malformed bytes and unpaired surrogates are refused, and never replaced. */
    static Codec<String> text() {
        return Utf8Codec.INSTANCE;
    }

    /** The bytes as they are, without a copy. */
    static Codec<byte[]> bytes() {
        return of(bytes -> bytes, bytes -> bytes);
    }

    /** With Jackson, for example: {@code Codec.of(json::writeValueAsBytes, bytes -> json.readValue(bytes, Order.class))}. */
    static <T> Codec<T> of(Conversion<? super T, byte[]> encoder, Conversion<byte[], ? extends T> decoder) {
        requireNonNull(encoder, "encoder");
        requireNonNull(decoder, "decoder");
        return new Codec<>() {
            @Override
            public byte[] encode(T object) throws IOException {
                return encoder.convert(object);
            }

            @Override
            public T decode(byte[] bytes) throws IOException {
                return decoder.convert(bytes);
            }
        };
    }

    /** A codec for a type that is stored as a {@code T}: {@code Codec.text().map(UUID::toString, UUID::fromString)}. */
    default <U> Codec<U> map(Conversion<? super U, ? extends T> encoder, Conversion<? super T, ? extends U> decoder) {
        requireNonNull(encoder, "encoder");
        requireNonNull(decoder, "decoder");
        return Codec.<U>of(object -> encode(encoder.convert(object)), bytes -> decoder.convert(decode(bytes)));
    }
}
