/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.quorate.internal.v1.ArchivedSnapshot;
import io.quorate.internal.v1.StoredArchiveManifest;
import io.quorate.logstore.Snapshot;
import io.quorate.node.replication.base.Blocks;
import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A state of a group from which a restore can begin: a base and a snapshot in the bucket. The entries after the snapshot
 * are the <em>tail</em>. Their packs need no manifest, because their names tell their indexes, and committed entries are right
 * whoever has written them.
 *
 * <pre>
 *   base    [ pack ][ pack ][ pack ]
 *                                  ▲ snapshot
 *   tail                            [][][][][][]     one for each interval; the next full pack has them again
 * </pre>
 *
 * @param base each of its packs has a location. It is right only for a log that reaches its last entry
 * @param snapshot empty if the tail begins at index 1
 * @param snapshotOffset at most the floor of the base
 * @param wholeSinceMillis the end of the last gap; 0 if there was none
 * @param ancestors a few of the manifests from which this one descends, the oldest first
 */
public record ArchiveManifest(
        Manifest base,
        Optional<Location> snapshot,
        long snapshotOffset,
        long madeMillis,
        long wholeSinceMillis,
        List<Ancestor> ancestors) {

    /** Stands for the beginning of a log. */
    public static final ArchiveManifest NONE = new ArchiveManifest(Manifest.NONE, Optional.empty(), 0, 0, 0, List.of());

    /** The number of the step that writes the first manifest of a restored topic. It is above the numbers of all its packs. */
    public static final long RESTORING_STEP = 1_000_000;

    private static final String MAGIC = "QRTAMAN\n";
    private static final String SNAPSHOT_MAGIC = "QRTASNP\n";

    /** Wrong clocks must not let the list grow. */
    private static final int MAX_ANCESTORS = 128;

    public record Ancestor(String name, long madeMillis) {
        long snapshotIndex() {
            return Location.ofName(0, name).orElseThrow().firstIndex();
        }

        long lastIndex() {
            return Location.ofName(0, name).orElseThrow().lastIndex();
        }

        /** A restored topic begins with a snapshot at index 1. Any other log with such a snapshot has its first entry too. */
        boolean beginsRestoredTopic() {
            return snapshotIndex() == 1 && StepName.ofFile(name).orElseThrow().number() == RESTORING_STEP;
        }
    }

    /** The last entry that the snapshot covers. */
    public long snapshotIndex() {
        return snapshot.map(Location::lastIndex).orElse(0L);
    }

    /** The name of its own object. */
    public String name() {
        return new Location(0, base.name(), snapshotIndex(), base.lastEntry().index()).name(Manifest.SUFFIX);
    }

    /** Tells the objects that it needs. A full pack keeps the snapshot at its end, but a snapshot keeps no trimmed pack. */
    public Predicate<ArchivedLog.Item> needs() {
        Set<StepName> steps = new TreeSet<>(List.of(base.name()));

        base.packs().forEach(pack -> steps.add(pack.location().orElseThrow().step()));
        String snapshotName =
                snapshot.map(at -> at.name(Manifest.SNAPSHOT_SUFFIX)).orElse("");
        return item -> steps.contains(item.at().step()) || item.name().equals(snapshotName);
    }

    public ArchiveManifest withBase(Manifest other) {
        return new ArchiveManifest(other, snapshot, snapshotOffset, madeMillis, wholeSinceMillis, ancestors);
    }

    ArchiveManifest withoutSnapshot() {
        return new ArchiveManifest(base, Optional.empty(), 0, madeMillis, wholeSinceMillis, ancestors);
    }

    ArchiveManifest withSnapshot(Location at, long nextOffset) {
        return new ArchiveManifest(base, Optional.of(at), nextOffset, madeMillis, wholeSinceMillis, ancestors);
    }

    /**
     * Gives this content its place after another manifest. One expired ancestor is enough, and so is one for each deletion.
     *
     * @param endsGap whether entries before this content were never archived
     * @param expiredBefore as a deletion judges it. By a later time, a busy group would forget each ancestor before that has expired
     */
    ArchiveManifest after(
            ArchiveManifest predecessor, long nowMillis, boolean endsGap, long expiredBefore, ArchiveSetup setup) {
        List<Ancestor> kept = new ArrayList<>(predecessor.lineage());
        if (endsGap) {
            // Only its time shows that an ancestor lies before the gap, and the last leader's clock may be ahead.
            kept.replaceAll(each -> new Ancestor(each.name(), Math.min(each.madeMillis(), nowMillis - 1)));
        }
        // The newest expired one must stay, because a deletion by it may have taken all before it.
        while (kept.size() > 1 && kept.get(1).madeMillis() < expiredBefore) {
            kept.remove(0);
        }
        int last = kept.size() - 1;
        // A time from the future is no close neighbour. Otherwise each later ancestor would go before it has expired.
        if (last >= 2
                && Math.abs(kept.get(last).madeMillis() - kept.get(last - 2).madeMillis()) < setup.deletionMillis()) {
            kept.remove(last - 1);
        }
        if (kept.size() > MAX_ANCESTORS) {
            // The one with the closest neighbours goes. If the oldest went, none would ever expire.
            int closest = 1;
            long leastMillis = Long.MAX_VALUE;
            for (int place = 1; place < kept.size() - 1; place++) {
                long gapMillis =
                        kept.get(place + 1).madeMillis() - kept.get(place - 1).madeMillis();
                if (gapMillis < leastMillis) {
                    leastMillis = gapMillis;
                    closest = place;
                }
            }
            kept.remove(closest);
        }
        return new ArchiveManifest(
                base,
                snapshot,
                snapshotOffset,
                nowMillis,
                endsGap ? nowMillis : predecessor.wholeSinceMillis,
                List.copyOf(kept));
    }

    /** The ancestors, and then this manifest. */
    List<Ancestor> lineage() {
        return madeMillis == 0
                ? List.of()
                : Stream.concat(ancestors.stream(), Stream.of(new Ancestor(name(), madeMillis)))
                        .toList();
    }

    /** The one of the lineage at which the restores from this time on begin; empty if they begin at index 1. Gaps are left out. */
    Optional<Ancestor> startFor(long millis) {
        List<Ancestor> whole = lineage().stream()
                .filter(each ->
                        each.madeMillis() >= wholeSinceMillis || each.name().equals(name()))
                .toList();
        return whole.stream()
                .filter(each -> each.madeMillis() < millis)
                .reduce((older, newer) -> newer)
                .or(() -> whole.stream()
                        .findFirst()
                        .filter(first -> wholeSinceMillis > 0 || first.beginsRestoredTopic()));
    }

    /** A time from which on a restore needs no entry up to this index. It cannot begin at an ancestor that the list lacks. */
    long passedMillis(long index, Set<String> listed) {
        return ancestors.stream()
                .filter(each -> each.snapshotIndex() >= index && listed.contains(each.name()))
                .mapToLong(Ancestor::madeMillis)
                .findFirst()
                .orElse(madeMillis);
    }

    // ---- objects

    public void put(BucketShelf shelf) {
        StoredArchiveManifest.Builder stored = StoredArchiveManifest.newBuilder()
                .setBase(ByteString.copyFrom(base.encode().asReadOnlyBuffer()))
                .setSnapshot(
                        snapshot.map(at -> at.name(Manifest.SNAPSHOT_SUFFIX)).orElse(""))
                .setSnapshotOffset(snapshotOffset)
                .setMadeMs(madeMillis)
                .setWholeSinceMs(wholeSinceMillis);
        ancestors.forEach(
                each -> stored.addAncestorsBuilder().setName(each.name()).setMadeMs(each.madeMillis()));
        Blocks.put(shelf, name(), MAGIC, stored.build().toByteArray());
    }

    public static ArchiveManifest get(BucketShelf shelf, String name) {
        StoredArchiveManifest stored = get(shelf, name, MAGIC, StoredArchiveManifest.parser());
        return new ArchiveManifest(
                Manifest.decode(Payload.wrap(stored.getBase().toByteArray())),
                Location.ofName(shelf.folder(), stored.getSnapshot()),
                stored.getSnapshotOffset(),
                stored.getMadeMs(),
                stored.getWholeSinceMs(),
                stored.getAncestorsList().stream()
                        .map(each -> new Ancestor(each.getName(), each.getMadeMs()))
                        .toList());
    }

    public static void putSnapshot(BucketShelf shelf, Location at, Snapshot snapshot) {
        ArchivedSnapshot stored = ArchivedSnapshot.newBuilder()
                .setTerm(snapshot.last().term())
                .setIndex(snapshot.last().index())
                .setNextOffset(snapshot.nextOffset())
                .setState(ByteString.copyFrom(snapshot.state().asReadOnlyBuffer()))
                .setMembership(ByteString.copyFrom(snapshot.membership().asReadOnlyBuffer()))
                .build();
        Blocks.put(shelf, at.name(Manifest.SNAPSHOT_SUFFIX), SNAPSHOT_MAGIC, stored.toByteArray());
    }

    /** @param at of a manifest's snapshot, or of a full pack that was made from the log */
    public static Snapshot getSnapshot(BucketShelf shelf, Location at) {
        ArchivedSnapshot stored =
                get(shelf, at.name(Manifest.SNAPSHOT_SUFFIX), SNAPSHOT_MAGIC, ArchivedSnapshot.parser());
        return new Snapshot(
                new EntryId(stored.getTerm(), stored.getIndex()),
                stored.getNextOffset(),
                Payload.wrap(stored.getState().toByteArray()),
                Payload.wrap(stored.getMembership().toByteArray()));
    }

    /** Reads an object that has one message. */
    public static <M> M get(BucketShelf shelf, String name, String magic, Parser<M> parser) {
        try {
            return parser.parseFrom(Blocks.get(shelf, name, magic));
        } catch (InvalidProtocolBufferException malformed) {
            throw new DamagedBaseException(shelf.pathOf(name), 0, "the message is malformed", malformed);
        }
    }
}
