/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.internal.v1.StoredArchive;
import io.quorate.node.api.Breaks;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.archive.ArchivedReplica.Ending;
import io.quorate.node.replication.archive.ArchivedReplica.Receipted;
import io.quorate.node.replication.archive.ArchivedReplica.UnledGroup;
import io.quorate.node.replication.archive.ObjectReading;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Finds in the receipts of a folder the groups and the histories that have ended, without reading each receipt. Blocks. */
public final class UnledGroups {
    private final BucketShelf shelf;
    private final String label;
    private final long fromMillis;

    /** The receipts with a time. */
    private final List<Receipt> all;

    /** Those from the last one that is not after {@link #fromMillis}. */
    private final List<Receipt> receipts;

    private final List<UnledGroup> found = new ArrayList<>();

    private record Read(int place, ArchiveReceipt content) {}

    private UnledGroups(BucketShelf shelf, String label, List<Receipt> all, long keptFromMillis) {
        this.shelf = shelf;
        this.label = label;
        this.all = all;
        this.fromMillis =
                Math.max(keptFromMillis, all.isEmpty() ? 0 : all.get(0).untilMillis());
        long expired =
                all.stream().takeWhile(each -> each.untilMillis() <= fromMillis).count();
        this.receipts = all.subList((int) Math.max(0, expired - 1), all.size());
    }

    /** @param keptFromMillis the earliest time that the present folder keeps */
    static List<UnledGroup> find(Bucket bucket, StoredArchive state, long keptFromMillis, long nowMillis) {
        BucketShelf own = Receipt.shelfOf(bucket, state.getFolder());
        List<UnledGroup> groups =
                new UnledGroups(own, "a deleted topic", timedReceipts(own), keptFromMillis).find(false);
        for (StoredArchive.Former former : state.getFormersList()) {
            BucketShelf shelf = Receipt.shelfOf(bucket, former.getFolder());
            List<Receipt> all = former.getClusterId().equals(state.getClusterId()) ? timedReceipts(shelf) : List.of();
            // The source of a fork, and a cluster that has gone on writing, check their folders themselves.
            readFrom(shelf, all, all.size() - 1, -1)
                    .map(Read::content)
                    .filter(last -> state.getBeganMs() == 0 || last.getWrittenMs() < state.getBeganMs())
                    .filter(last -> last.getUntilMs() > nowMillis - last.getKeepMs())
                    .ifPresent(last -> groups.addAll(new UnledGroups(
                                    shelf,
                                    "the former folder " + BucketShelf.nameOf(former.getFolder()),
                                    all,
                                    nowMillis - last.getKeepMs())
                            .find(true)));
        }
        return groups;
    }

    /** The times of the lost receipts for which no other can stand in, because a break or a gap lies next to them. */
    public static List<Long> lostReceipts(BucketShelf shelf, List<Receipt> timed, long keptFromMillis) {
        return new UnledGroups(shelf, "", timed, keptFromMillis)
                .find(false).stream()
                        .filter(group ->
                                group.ending() == Ending.LOST_RECEIPT && group.untilMillis() > group.fromMillis())
                        .map(group -> group.untilMillis() - 1)
                        .distinct()
                        .toList();
    }

    /** The group's end in the last intact receipt before this time; empty if that receipt does not name the group. */
    static Optional<Receipted> receiptBefore(BucketShelf shelf, long groupId, long millis) {
        List<Receipt> all = timedReceipts(shelf);
        List<Receipt> earlier =
                all.stream().takeWhile(each -> each.untilMillis() < millis).toList();
        return readFrom(shelf, earlier, earlier.size() - 1, -1)
                .map(Read::content)
                .flatMap(receipt -> receipt.getEndsList().stream()
                        .filter(end -> end.getGroupId() == groupId)
                        .findFirst()
                        .map(end -> new Receipted(
                                end,
                                receipt.getUntilMs(),
                                all.get(all.size() - 1).untilMillis())));
    }

    private static List<Receipt> timedReceipts(BucketShelf shelf) {
        return Receipt.list(shelf, 0).stream()
                .filter(receipt -> receipt.untilMillis() > 0)
                .toList();
    }

    /** Reads the first intact receipt on the way from one place to another, which is left out. */
    private static Optional<Read> readFrom(BucketShelf shelf, List<Receipt> receipts, int from, int to) {
        for (int place = from; place != to; place += Integer.signum(to - from)) {
            Receipt receipt = receipts.get(place);
            Optional<ArchiveReceipt> content = ObjectReading.unlessLost(() -> receipt.get(shelf));
            if (content.isPresent()) {
                return Optional.of(new Read(place, content.get()));
            }
        }
        return Optional.empty();
    }

    /** @param hasEnded whether the groups of the last receipt have no leader either */
    private List<UnledGroup> find(boolean hasEnded) {
        readFrom(shelf, receipts, receipts.size() - 1, -1).ifPresent(last -> {
            readFrom(shelf, receipts, 0, last.place()).ifPresent(first -> findBetween(first, last));
            if (hasEnded) {
                last.content()
                        .getEndsList()
                        .forEach(end -> add(last, end, last.content().getUntilMs(), Ending.FOLDER));
            }
        });
        return found;
    }

    /** Group ids are never used again, and generations only rise. So two receipts tell whether anything may have ended between them. */
    private void findBetween(Read older, Read newer) {
        Map<Long, ArchivedEnd> left = endsOf(newer);
        if (left.keySet().containsAll(endsOf(older).keySet())
                && left.values().stream().noneMatch(interruptedSince(older))
                && LongStream.range(
                                older.content().getNextGroupId(),
                                newer.content().getNextGroupId())
                        .allMatch(left::containsKey)) {
            return;
        }
        int middle = (older.place() + newer.place() + 1) / 2;
        readFrom(shelf, receipts, middle, newer.place())
                .or(() -> readFrom(shelf, receipts, middle - 1, older.place()))
                .ifPresentOrElse(
                        between -> {
                            findBetween(older, between);
                            findBetween(between, newer);
                        },
                        () -> addBetween(older, newer));
    }

    /** Only for two receipts without an intact one between them. */
    private void addBetween(Read older, Read newer) {
        Map<Long, ArchivedEnd> left = endsOf(newer);
        Predicate<ArchivedEnd> isInterrupted = interruptedSince(older);
        long nextMillis = older.content().getUntilMs() + 1;
        for (ArchivedEnd end : older.content().getEndsList()) {
            ArchivedEnd later = left.get(end.getGroupId());
            if (later == null) {
                add(older, end, newer.content().getUntilMs(), Ending.FOLDER);
            } else if (end.getIndex() > 0 && isInterrupted.test(later)) {
                // A restore to any later time takes the history that the newer receipt names.
                add(older, end, nextMillis, Ending.RECEIPT);
            }
        }
        long previousMillis = newer.content().getPreviousUntilMs();
        // The registry may never have named the older one, and its time may come from a clock that was behind.
        if (Receipt.hadPreviousFor(newer.content(), nextMillis)
                && all.subList(0, all.size() - receipts.size() + older.place()).stream()
                        .noneMatch(each -> each.untilMillis() == previousMillis)) {
            Stream<ArchivedEnd> deleted = endsOf(older).keySet().stream()
                    .filter(groupId -> !left.containsKey(groupId))
                    .map(this::endInFolder);
            Stream.concat(left.values().stream(), deleted)
                    .filter(isInterrupted)
                    .forEach(end -> add(newer, end, previousMillis + 1, Ending.LOST_RECEIPT));
        }
    }

    private ArchivedEnd endInFolder(long groupId) {
        ArchivedLog log = ArchivedLog.list(new BucketShelf(shelf.bucket(), shelf.folder(), groupId));
        return ArchivedEnd.newBuilder()
                .setGroupId(groupId)
                .setTerm(log.lastGeneration())
                .setWholeSinceMs(ObjectReading.unlessLost(log::newestManifest)
                        .orElse(ArchiveManifest.NONE)
                        .wholeSinceMillis())
                .build();
    }

    /** Tells the later ends that a break or a gap may separate from this receipt. A group that has begun since may have had one too. */
    private static Predicate<ArchivedEnd> interruptedSince(Read older) {
        Map<Long, ArchivedEnd> ends = endsOf(older);
        return later -> {
            ArchivedEnd before = ends.getOrDefault(later.getGroupId(), ArchivedEnd.getDefaultInstance());
            // A receipt from before level 4 tells of no gap, but each one had ended by its time.
            boolean hasGap = later.getWholeSinceMs() != before.getWholeSinceMs()
                    && later.getWholeSinceMs() > older.content().getUntilMs();
            return hasGap || Breaks.lieBetween(before.getTerm(), later.getTerm());
        };
    }

    /** By group id. */
    private static Map<Long, ArchivedEnd> endsOf(Read receipt) {
        Map<Long, ArchivedEnd> ends = new TreeMap<>();
        receipt.content().getEndsList().forEach(end -> ends.put(end.getGroupId(), end));
        return ends;
    }

    private void add(Read receipt, ArchivedEnd end, long untilMillis, Ending ending) {
        found.add(new UnledGroup(
                label,
                new BucketShelf(shelf.bucket(), shelf.folder(), end.getGroupId()),
                end,
                receipt.content().getUntilMs(),
                fromMillis,
                untilMillis,
                ending));
    }
}
