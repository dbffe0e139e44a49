/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble.Kind;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One life of a cluster in the bucket.
 *
 * @param receipts those that state a time, the oldest first; at least one
 * @param last the content of the newest
 */
public record Folder(Bucket bucket, long id, List<Receipt> receipts, ArchiveReceipt last) {
    private static final int MEASURED_PAUSES = 9;

    /** The folders that have an intact receipt, the latest life of each cluster last. */
    public static List<Folder> list(Bucket bucket) {
        return list(bucket, fault -> {});
    }

    /** @param onFault hears of each fault by which a folder ends earlier, or is left out */
    public static List<Folder> list(Bucket bucket, Consumer<StorageException> onFault) {
        return BucketShelf.foldersIn(bucket).stream()
                .flatMap(id -> read(bucket, id, onFault).stream())
                .sorted(Comparator.comparing(Folder::clusterId)
                        .thenComparingLong(Folder::generation)
                        .thenComparingLong(Folder::untilMillis))
                .toList();
    }

    /** Empty if the folder has no receipt yet. A fault of its newest receipt is thrown. */
    public static Optional<Folder> read(Bucket bucket, long id) {
        return read(bucket, id, fault -> {
            throw fault;
        });
    }

    /** @param onFault hears of each fault by which the folder ends earlier, or is empty */
    public static Optional<Folder> read(Bucket bucket, long id, Consumer<StorageException> onFault) {
        BucketShelf shelf = Receipt.shelfOf(bucket, id);
        List<Receipt> all = Receipt.list(shelf, 0);
        // A cluster claims its folder with a receipt before it writes anything else, and may have done so just now.
        if (all.isEmpty()
                && !groupIds(bucket, id).isEmpty()
                && Receipt.list(shelf, 0).isEmpty()) {
            onFault.accept(new BucketException(
                    Kind.MISSING, shelf.keyOf(""), "has no receipt, so this folder cannot be restored", null));
        }
        List<Receipt> receipts =
                all.stream().filter(receipt -> receipt.untilMillis() > 0).toList();
        for (int count = receipts.size(); count > 0; count--) {
            try {
                ArchiveReceipt last = receipts.get(count - 1).get(shelf);
                return Optional.of(new Folder(bucket, id, receipts.subList(0, count), last));
            } catch (StorageException fault) {
                if (BucketException.kindOf(fault) != Kind.DAMAGED) {
                    throw fault;
                }
                onFault.accept(fault);
            }
        }
        return Optional.empty();
    }

    /** The groups that have objects in a folder. */
    static List<Long> groupIds(Bucket bucket, long id) {
        return bucket.list(BucketShelf.nameOf(id), "").stream()
                .filter(entry -> entry.name().matches("[0-9]{1,18}/"))
                .map(entry -> Long.valueOf(entry.name().replace("/", "")))
                .toList();
    }

    /** See {@link Histories#choose}. */
    public static Folder choose(Bucket bucket, Optional<String> source, OptionalLong atMillis) {
        return new Histories(bucket, RestorePoint.Workers.ONE).choose(source, atMillis, false);
    }

    /** The latest stamp among the entries that no receipt names, or else the time of the last receipt. Lists each group. */
    public long lastEntryMillis(RestorePoint.Workers workers) {
        Map<Long, Long> ends = new TreeMap<>();
        last.getEndsList().forEach(end -> ends.put(end.getGroupId(), end.getIndex()));
        AtomicLong latest = new AtomicLong(untilMillis());
        workers.forEach(groupIds(bucket, id), groupId -> {
            ArchivedLog log = logOf(groupId).inLastHistory();
            // The pack of a new leader may have no stamp.
            AtomicLong stamp = new AtomicLong();
            List<ArchivedLog.Item> packs = log.packsByFirstIndex(ends.getOrDefault(groupId, 0L)).stream()
                    .sorted(Comparator.comparingLong(pack -> -pack.at().lastIndex()))
                    .toList();
            for (int place = 0; place < packs.size() && stamp.get() == 0; place++) {
                Location at = packs.get(place).at();
                Intact.faultOf(() -> log.read(at.firstIndex(), at.lastIndex(), entry -> {
                    stamp.accumulateAndGet(entry.timestampMillis(), Math::max);
                    return true;
                }));
            }
            latest.accumulateAndGet(stamp.get(), Math::max);
        });
        return latest.get();
    }

    public static RecoveryRefusedException outside(long atMillis, List<Folder> lives) {
        return new RecoveryRefusedException(
                "the archive does not reach " + Instant.ofEpochMilli(atMillis),
                (lives.stream().anyMatch(life -> life.untilMillis() < atMillis)
                                ? "add --past-receipt to take what was archived after the last receipt, or "
                                : "")
                        + "choose a time " + lives.stream().map(Folder::times).collect(Collectors.joining(", or ")));
    }

    public String name() {
        return HexFormat.of().toHexDigits(id);
    }

    String times() {
        return "from " + Instant.ofEpochMilli(fromMillis()) + " to " + Instant.ofEpochMilli(untilMillis());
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

    /** The usual time between the last receipts; 0 if there is only one. A receipt does not state the interval of its cluster. */
    public long intervalMillis() {
        long[] pauses = IntStream.range(Math.max(1, receipts.size() - MEASURED_PAUSES), receipts.size())
                .mapToLong(place -> receipts.get(place).untilMillis()
                        - receipts.get(place - 1).untilMillis())
                .sorted()
                .toArray();
        return pauses.length == 0 ? 0 : Math.max(0, pauses[(pauses.length - 1) / 2]);
    }

    public boolean covers(long millis) {
        return millis >= fromMillis() && millis <= untilMillis();
    }

    /** Whether the clocks were set back from about this time, or a later one, to an earlier one. */
    boolean wasSetBackAcross(long millis) {
        for (int place = 1; place < receipts.size(); place++) {
            long from = receipts.get(place - 1).untilMillis();
            long to = receipts.get(place).untilMillis();
            if (to < from && to <= millis && millis <= from + LogCut.NEAR_MILLIS) {
                return true;
            }
        }
        return false;
    }

    /** The first intact receipt that covers a time; empty if none does yet. */
    public Optional<ArchiveReceipt> receiptFor(long millis) {
        return millis == untilMillis()
                ? Optional.of(last)
                : receipts.stream()
                        .filter(receipt -> receipt.untilMillis() >= millis)
                        .map(this::contentOf)
                        .flatMap(Optional::stream)
                        .findFirst();
    }

    /**
     * Whether a lost receipt may have covered a time. One of level 3 does not name the one before it, so only the numbers tell. They prove
     * no loss, because a failed upload takes a number too.
     *
     * @param next the first intact receipt that covers the time
     */
    boolean mayLackReceiptFor(long millis, ArchiveReceipt next) {
        OptionalLong before = receipts.stream()
                .takeWhile(receipt -> receipt.untilMillis() < millis)
                .mapToLong(Receipt::number)
                .max();
        if (next.getPreviousUntilMs() > 0 || before.isEmpty() || millis >= next.getUntilMs()) {
            return false;
        }
        long expected = before.getAsLong() + 1;
        for (Receipt receipt : Receipt.list(Receipt.shelfOf(bucket, id), expected)) {
            if (receipt.number() != expected++) {
                return true;
            }
            if (receipt.untilMillis() > 0) {
                return receipt.untilMillis() != next.getUntilMs();
            }
        }
        return false;
    }

    private Optional<ArchiveReceipt> contentOf(Receipt receipt) {
        return receipt.equals(receipts.get(receipts.size() - 1))
                ? Optional.of(last)
                : Intact.read(() -> receipt.get(Receipt.shelfOf(bucket, id)));
    }

    /**
     * By group id: the ends in the last two receipts that do not cover a time. The later one lacks a group that was deleted during
     * its round.
     */
    Map<Long, ArchivedEnd> endsBefore(long millis) {
        List<Receipt> before = receipts.stream()
                .takeWhile(receipt -> receipt.untilMillis() < millis)
                .toList();
        Map<Long, ArchivedEnd> ends = new TreeMap<>();
        for (Receipt receipt : before.subList(Math.max(0, before.size() - 2), before.size())) {
            contentOf(receipt).ifPresent(found -> found.getEndsList().forEach(end -> ends.put(end.getGroupId(), end)));
        }
        return ends;
    }

    /**
     * A receipt that came before the time of the last one, as late as is certain. Its entries are earlier too, whatever their stamps.
     * Just after the clocks were set back, only the last receipt from before shows that. Its damage is then thrown.
     */
    Optional<ArchiveReceipt> earlierReceipt() {
        // With this margin, it changes no cut while the clocks are right.
        long certainMillis = untilMillis() - Receipt.SKEW_MILLIS;
        for (int place = receipts.size() - 1; place >= 0; place--) {
            Receipt receipt = receipts.get(place);
            // The clocks of two leaders may differ from the true time in opposite directions.
            if (receipt.untilMillis() > untilMillis() + 2 * Receipt.SKEW_MILLIS) {
                return Optional.of(receipt.get(Receipt.shelfOf(bucket, id)));
            }
            Optional<ArchiveReceipt> inTime = Optional.of(receipt)
                    .filter(named -> named.untilMillis() <= certainMillis)
                    .flatMap(this::contentOf)
                    .filter(content -> content.getWrittenMs() <= certainMillis);
            if (inTime.isPresent()) {
                return inTime;
            }
        }
        // A short archive.keep may leave none before the margin.
        return receipts.stream()
                .flatMap(receipt -> contentOf(receipt).stream())
                .findFirst()
                .filter(oldest -> oldest.getWrittenMs() <= untilMillis());
    }

    public ArchivedLog logOf(long groupId) {
        return ArchivedLog.list(new BucketShelf(bucket, id, groupId));
    }
}
