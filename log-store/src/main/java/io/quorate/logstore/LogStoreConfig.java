/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.format.SparseIndex;

/**
 * The settings of a {@link LogStore}.
 *
 * @param segmentBytes size at which a segment is sealed and the next one begun
 * @param zeroAheadBytes how far ahead of the write position blocks are zero-filled, so that a flush does not pay for
 *     file system metadata; 0 appends to a growing file
 * @param indexIntervalBytes bytes of log per entry of the sparse index
 * @param directIo whether writes bypass the operating system's cache if the file system supports it, see
 *     {@link WriteBuffer#of}
 * @param startsSmall whether a segment gets zeros only once the log is flushed often, and no more than it has data.
 *     Otherwise every new segment has up to 1 MiB of them, which also take entries while the disk is full
 */
public record LogStoreConfig(
        int segmentBytes, int zeroAheadBytes, int indexIntervalBytes, boolean directIo, boolean startsSmall) {
    public static final LogStoreConfig DEFAULT = new LogStoreConfig(128 << 20, 16 << 20, 16 << 10);

    /** These take 48 MiB. */
    private static final int INDEX_ENTRIES_OF_NODE = 1 << 20;

    public LogStoreConfig {
        if (segmentBytes < 4096 || zeroAheadBytes < 0 || indexIntervalBytes < 1) {
            throw new IllegalArgumentException("segments of " + segmentBytes + " bytes, " + zeroAheadBytes
                    + " zeroed ahead, index every " + indexIntervalBytes);
        }
    }

    /** Zero-fills every segment from its start. */
    public LogStoreConfig(int segmentBytes, int zeroAheadBytes, int indexIntervalBytes, boolean directIo) {
        this(segmentBytes, zeroAheadBytes, indexIntervalBytes, directIo, false);
    }

    /** Uses direct I/O if the file system supports it. */
    public LogStoreConfig(int segmentBytes, int zeroAheadBytes, int indexIntervalBytes) {
        this(segmentBytes, zeroAheadBytes, indexIntervalBytes, true);
    }

    /**
     * Returns these settings for one of {@code logs} logs of a node. It starts small, because most logs may stay nearly
     * empty. Among thousands it also gets a sparser index, so that all indexes together fit into memory.
     */
    public LogStoreConfig asOneOf(int logs) {
        int entries = Integer.highestOneBit(Math.max(1, INDEX_ENTRIES_OF_NODE / Math.max(1, logs)));
        int intervalBytes = entries >= SparseIndex.ENTRIES_MAX
                ? indexIntervalBytes
                : Math.max(indexIntervalBytes, segmentBytes / entries);
        return new LogStoreConfig(segmentBytes, zeroAheadBytes, intervalBytes, directIo, true);
    }
}
