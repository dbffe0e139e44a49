/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.internal.v1.StoredArchive;
import io.quorate.node.api.Breaks;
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
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/** Finds in the receipts of a folder the groups and the histories that have ended, without reading each receipt. Blocks. */
final class UnledGroups {
    private final BucketShelf shelf;
    private final String label;
    private final long fromMillis;

    /** Those with a time, from the last one that is not after {@link #fromMillis}. */
    private final List<Receipt> receipts;

    private final List<UnledGroup> found = new ArrayList<>();

    private record Read(int place, ArchiveReceipt content) {}

    private UnledGroups(BucketShelf shelf, String label, List<Receipt> all, long keptFromMillis) {
        this.shelf = shelf;
        this.label = label;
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
                        .forEach(end -> add(end, last.content().getUntilMs()));
            }
        });
        return found;
    }

    /** Group ids are never used again, and generations only rise. So two receipts tell whether anything may have ended between them. */
    private void findBetween(Read older, Read newer) {
        Map<Long, Long> before = generationsOf(older);
        Map<Long, Long> left = generationsOf(newer);
        // A group that has begun between them may have had a break too.
        LongPredicate mayHaveBreak =
                groupId -> Breaks.lieBetween(before.getOrDefault(groupId, 0L), left.getOrDefault(groupId, 0L));
        if (left.keySet().containsAll(before.keySet())
                && left.keySet().stream().noneMatch(mayHaveBreak::test)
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
                        () -> older.content().getEndsList().forEach(end -> {
                            if (!left.containsKey(end.getGroupId())) {
                                add(end, newer.content().getUntilMs());
                            } else if (end.getIndex() > 0 && mayHaveBreak.test(end.getGroupId())) {
                                // A restore to any later time takes the history that the newer receipt names.
                                add(end, older.content().getUntilMs() + 1);
                            }
                        }));
    }

    /** By group id. */
    private static Map<Long, Long> generationsOf(Read receipt) {
        Map<Long, Long> generations = new TreeMap<>();
        receipt.content().getEndsList().forEach(end -> generations.put(end.getGroupId(), end.getTerm()));
        return generations;
    }

    private void add(ArchivedEnd end, long untilMillis) {
        found.add(new UnledGroup(
                label,
                new BucketShelf(shelf.bucket(), shelf.folder(), end.getGroupId()),
                end,
                fromMillis,
                untilMillis));
    }
}
