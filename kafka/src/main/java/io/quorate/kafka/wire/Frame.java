/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One whole frame without its length.
 *
 * @param parsed null unless an I/O loop has parsed the request
 */
@SuppressWarnings("ArrayRecordComponent") // Frames are never compared.
record Frame(byte[] bytes, @Nullable ParsedRequest parsed) {
    short key() {
        return ByteBuffer.wrap(bytes).getShort(0);
    }

    short version() {
        return ByteBuffer.wrap(bytes).getShort(Short.BYTES);
    }

    long heapBytes() {
        return parsed == null ? bytes.length : parsed.heapBytes();
    }
}
