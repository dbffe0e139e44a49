/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.node.cluster.archive.Receipt;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * One life of a cluster in the bucket.
 *
 * @param receipts those that state a time, the oldest first; at least one
 * @param last the content of the newest
 */
public record Folder(Bucket bucket, long id, List<Receipt> receipts, ArchiveReceipt last) {

    /** The folders that have a receipt, the latest life of each cluster last. */
    public static List<Folder> list(Bucket bucket) {
        return bucket.list("", "").stream()
                .filter(entry -> entry.name().matches("[0-9a-f]{16}/"))
                .flatMap(entry -> read(bucket, HexFormat.fromHexDigitsToLong(entry.name(), 0, 16)).stream())
                .sorted(Comparator.comparing(Folder::clusterId)
                        .thenComparingLong(Folder::generation)
                        .thenComparingLong(Folder::untilMillis))
                .toList();
    }

    /** Empty if the folder has no receipt yet. */
    public static Optional<Folder> read(Bucket bucket, long id) {
        BucketShelf shelf = Receipt.shelfOf(bucket, id);
        List<Receipt> receipts = Receipt.list(shelf, 0).stream()
                .filter(receipt -> receipt.untilMillis() > 0)
                .toList();
        return receipts.isEmpty()
                ? Optional.empty()
                : Optional.of(new Folder(
                        bucket, id, receipts, receipts.get(receipts.size() - 1).get(shelf)));
    }

    /**
     * Finds the latest life of a cluster that covers a time.
     *
     * @param clusterId may be empty if the bucket has only one cluster
     * @param atMillis empty for the latest time
     * @throws RecoveryRefusedException if there is none
     */
    public static Folder choose(Bucket bucket, Optional<String> clusterId, OptionalLong atMillis) {
        List<Folder> all = list(bucket);
        if (all.isEmpty()) {
            throw new RecoveryRefusedException(
                    bucket.url() + " has no archive with a receipt", "give the archive.url of the cluster");
        }
        List<String> clusters = all.stream().map(Folder::clusterId).distinct().toList();
        if (clusterId.map(id -> !clusters.contains(id)).orElse(clusters.size() > 1)) {
            throw new RecoveryRefusedException(
                    bucket.url() + " has the clusters " + String.join(", ", clusters),
                    "name one of them with --source");
        }
        List<Folder> lives = all.stream()
                .filter(life -> life.clusterId().equals(clusterId.orElse(clusters.get(0))))
                .toList();
        return lives.stream()
                .filter(life -> atMillis.isEmpty() || life.covers(atMillis.getAsLong()))
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> outside(atMillis.orElseThrow(), lives));
    }

    public static RecoveryRefusedException outside(long atMillis, List<Folder> lives) {
        return new RecoveryRefusedException(
                "the archive does not reach " + Instant.ofEpochMilli(atMillis),
                "choose a time "
                        + lives.stream()
                                .map(life -> "from " + Instant.ofEpochMilli(life.fromMillis()) + " to "
                                        + Instant.ofEpochMilli(life.untilMillis()))
                                .collect(Collectors.joining(", or ")));
    }

    public String clusterId() {
        return last.getClusterId();
    }

    /** The registry's generation at the last receipt. */
    public long generation() {
        return last.getEnds(0).getTerm();
    }

    public long fromMillis() {
        return receipts.get(0).untilMillis();
    }

    public long untilMillis() {
        return last.getUntilMs();
    }

    public boolean covers(long millis) {
        return millis >= fromMillis() && millis <= untilMillis();
    }

    /** The first receipt that covers a time; empty if none does yet. */
    public Optional<ArchiveReceipt> receiptFor(long millis) {
        return millis == untilMillis()
                ? Optional.of(last)
                : receipts.stream()
                        .filter(receipt -> receipt.untilMillis() >= millis)
                        .findFirst()
                        .map(receipt -> receipt.get(Receipt.shelfOf(bucket, id)));
    }

    public ArchivedLog logOf(long groupId) {
        return ArchivedLog.list(new BucketShelf(bucket, id, groupId));
    }
}
