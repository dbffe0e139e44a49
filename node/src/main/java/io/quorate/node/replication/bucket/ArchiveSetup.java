/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import java.util.concurrent.Executor;

/**
 * The archive of a node.
 *
 * @param uploads has {@link #UPLOAD_THREADS} threads, which wait for the bucket
 * @param reads has {@link #READ_THREADS} threads, which wait for the bucket on behalf of readers
 * @param intervalMillis the time between two receipts
 * @param keepMillis how far back a restore can go
 */
public record ArchiveSetup(Bucket bucket, Executor uploads, Executor reads, long intervalMillis, long keepMillis) {

    public static final int UPLOAD_THREADS = 8;
    public static final int READ_THREADS = 8;

    /** Objects are deleted about this often within the time for which they are kept. */
    private static final int DELETIONS = 32;

    /** A restore without a time tries this many receipts, because the last ones may have only a part of a transaction. */
    public static final int LAST_RECEIPTS = 3;

    public long deletionMillis() {
        return keepMillis / DELETIONS;
    }

    /**
     * Nothing from before this time need be restored. A restore begins at the receipt before its time, hence the margin.
     *
     * @param earliestMillis a lower bound of the present time; 0 if none is known
     */
    public long expiredBefore(long earliestMillis) {
        return earliestMillis - keepMillis - 2 * intervalMillis;
    }
}
