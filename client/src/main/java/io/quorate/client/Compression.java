/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

/** How a producer compresses its batches. Nodes store and send them as they are; readers need no setting. */
public enum Compression {
    NONE,
    /** Slow, but part of every platform. */
    GZIP,
    SNAPPY,
    /** Fast, and works without native code. */
    LZ4,
    /** Makes smaller batches than LZ4, and takes more processor time. */
    ZSTD
}
