/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;

/** Adapts a compression library to the framing that Kafka's clients use. Any thread. */
interface Codec {
    /** Adds the compressed form of the bytes to {@code out}. */
    void compress(byte[] array, int offset, int length, BoundedBytes out) throws IOException;

    /**
     * Adds the original bytes to {@code out}. The input is not trusted.
     *
     * @throws IOException if the input is malformed, or {@code out} has no room
     */
    void decompress(byte[] array, int offset, int length, BoundedBytes out) throws IOException;
}
