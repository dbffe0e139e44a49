/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

/** Makes codecs for protobuf messages. It is a class of its own, so that no other public type names protobuf. */
public final class ProtobufCodec {
    private ProtobufCodec() {}

    /**
     * Stores a message in protobuf's binary format, without a prefix. That format does not name the message's type, so
     * the bytes of another type may decode without an error. Equal messages need not have equal bytes, so they make
     * poor keys.
     *
     * @param parser for example {@code Order.parser()}
     */
    public static <T extends MessageLite> Codec<T> of(Parser<T> parser) {
        return Codec.<T>of(MessageLite::toByteArray, parser::parseFrom);
    }
}
