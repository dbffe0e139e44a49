/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.api.Budget;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.PackCache;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.seam.Clock;

/**
 * The archive, as the replicas of a node use it.
 *
 * @param turns limits the chunks that are read from the bucket at once
 * @param searches limits the searches that wait for the bucket
 */
public record ArchiveAccess(
        ArchiveSetup setup, SegmentUpkeep.Archived archived, PackCache cache, ReadTurns turns, Budget searches) {
    private static final int MAX_SEARCHES = 256;

    public ArchiveAccess(ArchiveSetup setup, SegmentUpkeep.Archived archived, Clock clock, int maxBatchBytes) {
        this(setup, archived, new PackCache(setup, clock), new ReadTurns(maxBatchBytes), new Budget(MAX_SEARCHES));
    }
}
