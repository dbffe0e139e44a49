/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.LogStoreConfig;

/**
 * The rules for the size of a journal file. Every size is a power of two.
 *
 * <p>The content of the journal never exceeds 3/4 of a file. So a checkpoint always fits, with tags and parity, and a
 * vote always finds room.
 *
 * @param fullBytes the size that a busy journal grows to, unless the number of logs asks for more
 */
public record JournalSizes(long fullBytes) {
    private static final long MIN_FULL_BYTES = 64 << 10;
    private static final long MAX_FULL_BYTES = 64 << 20;
    private static final long FIRST_BYTES = 256 << 10;

    /** In a smaller file, even small rounds would often pay for a new lap. */
    private static final long SHORT_LAP_BYTES = 4 << 20;

    private static final long BYTES_PER_LOG = 1536;

    /** The entries of some elections. They never make an empty log create its files. */
    private static final long ALWAYS_CARRIED_BYTES = 512;

    private static final long MAX_CARRIED_BYTES = 16 << 10;

    /** Both files together grow to about one segment. */
    public static JournalSizes of(LogStoreConfig config) {
        return new JournalSizes(
                Math.max(MIN_FULL_BYTES, Math.min(MAX_FULL_BYTES, Long.highestOneBit(config.segmentBytes() / 2))));
    }

    /** The smallest size for this many logs. */
    long forLogs(int logs) {
        long bytes = Math.max(Math.min(FIRST_BYTES, fullBytes), 2 * Long.highestOneBit(logs * BYTES_PER_LOG));
        return Math.min(JournalFiles.MAX_BYTES, bytes);
    }

    /** The size that a file should have after it was found half used. */
    long next(long fileBytes, long youngBytes) {
        boolean isBusy = fileBytes < SHORT_LAP_BYTES || youngBytes > fileBytes / 32;
        return isBusy ? Math.max(fileBytes, Math.min(fullBytes, 4 * fileBytes)) : fileBytes;
    }

    static boolean takesLog(long fileBytes, long contentBytes) {
        return contentBytes <= fileBytes / 4 * 3;
    }

    static boolean takesEntries(long fileBytes, long contentBytes) {
        return contentBytes <= fileBytes / 8 * 5;
    }

    /** Whether entries will soon find no room. */
    static boolean isCrowded(long fileBytes, long contentBytes) {
        return contentBytes > fileBytes / 2;
    }

    /** A log with up to this many young bytes is not settled: copying them into the checkpoint costs less than a force. */
    static long carriedBytes(long fileBytes, int logs) {
        return Math.max(ALWAYS_CARRIED_BYTES, Math.min(MAX_CARRIED_BYTES, fileBytes / 16 / Math.max(1, logs)));
    }
}
