/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.archive;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.StoredArchive;
import io.quorate.node.api.ArchiveStatus;
import io.quorate.node.replication.archive.Archive;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.seam.GuardedLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Looks at the folders of earlier lives, once in each interval. The registry cannot know that an operator has removed one, or
 * that the cluster from whose disks this one was cloned still writes there. Event loop only.
 */
final class FormerFolders {
    /** A folder counts as written until its newest receipt is older than this and two intervals. */
    private static final long QUIET_MILLIS = 60_000;

    private record Newest(long number, ArchiveReceipt receipt) {}

    private final ArchiveSetup setup;
    private final String clusterId;
    private final GuardedLoop loop;
    /** By folder; empty once the folder is gone. */
    private final Map<Long, Optional<Newest>> known = new TreeMap<>();

    private int looking;
    private long dueMillis = Long.MIN_VALUE;

    FormerFolders(ArchiveSetup setup, String clusterId, GuardedLoop loop) {
        this.setup = setup;
        this.clusterId = clusterId;
        this.loop = loop;
    }

    /** Returns the folders that were last seen in the bucket, the latest last. */
    List<ArchiveStatus.Former> of(StoredArchive state, long monotonicMillis) {
        if (looking == 0 && monotonicMillis >= dueMillis && !state.getReceipt().isEmpty()) {
            dueMillis = monotonicMillis + setup.intervalMillis();
            state.getFormersList().forEach(former -> lookAt(former.getFolder()));
        }
        List<ArchiveStatus.Former> found = new ArrayList<>();
        long quietSince = state.getUntilMs() - 2 * setup.intervalMillis() - QUIET_MILLIS;
        for (StoredArchive.Former former : state.getFormersList()) {
            known.getOrDefault(former.getFolder(), Optional.empty())
                    .map(Newest::receipt)
                    .ifPresent(newest -> found.add(new ArchiveStatus.Former(
                            BucketShelf.nameOf(former.getFolder()),
                            former.getClusterId().equals(clusterId),
                            newest.getWrittenMs() > quietSince,
                            newest.getUntilMs(),
                            former.getUntilMs() == 0 ? 0 : former.getUntilMs() + newest.getKeepMs())));
        }
        return found;
    }

    private void lookAt(long folder) {
        Optional<Newest> before = known.getOrDefault(folder, Optional.empty());
        if (before.isEmpty() && known.containsKey(folder)) {
            return;
        }
        BucketShelf shelf = Receipt.shelfOf(setup.bucket(), folder);
        looking++;
        loop.offload(
                setup.uploads(),
                () -> Archive.contained(shelf, () -> newestIn(shelf, before)),
                newest -> {
                    looking--;
                    known.put(folder, newest);
                },
                // A bucket that fails shows in the receipts, and the next look tries again.
                fault -> looking--);
    }

    private static Optional<Newest> newestIn(BucketShelf shelf, Optional<Newest> before) {
        List<Receipt> receipts = Receipt.list(shelf, before.map(Newest::number).orElse(0L));
        // The first receipt of a leader has no time.
        long untilMillis = receipts.stream()
                .mapToLong(Receipt::untilMillis)
                .reduce(before.map(seen -> seen.receipt().getUntilMs()).orElse(0L), Math::max);
        return receipts.stream().reduce((older, newer) -> newer).map(last -> before.filter(
                        same -> same.number() == last.number())
                .orElseGet(() -> new Newest(
                        last.number(),
                        last.get(shelf).toBuilder()
                                .clearEnds()
                                .setUntilMs(untilMillis)
                                .build())));
    }
}
