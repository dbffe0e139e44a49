/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The archive as one node sees it. The fields match quorate.v1.ArchiveProgress, which explains them.
 *
 * @param awaited only the first few names
 * @param faults the worst first
 */
public record ArchiveStatus(
        String url,
        String folder,
        long untilMillis,
        long overdueMillis,
        Optional<ArchiveTrouble> trouble,
        List<String> awaited,
        int awaitedCount,
        OptionalLong fullInMillis,
        int inheritingReplicas,
        int unknownReplicas,
        List<Former> formers,
        List<ArchiveFault> faults,
        String receiptUrl,
        long keepMillis,
        boolean isCheckBehind) {
    /** A report names at most this many partitions in each list. */
    public static final int NAMES_SHOWN = 5;

    /** A folder of an earlier life, of a fork's source, or of a second cluster with this id, that is still in the bucket. */
    public record Former(
            String folder, boolean isOwn, boolean isWritten, long untilMillis, long expiresMillis, boolean isRival) {}
}
