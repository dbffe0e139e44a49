/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.logstore.Snapshot;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.archive.restore.GroupCut;
import io.quorate.node.archive.restore.Holdings;
import io.quorate.node.archive.restore.Loss;
import io.quorate.node.archive.restore.Substitutes;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.DirectoryShelf;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Salvage;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.check.TableOracle.Written;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Checks that the objects from which a group is restored have a history that its replicas have applied. */
final class RestoreChecker {
    /** The keys of the manifests whose content is checked. Objects never change. */
    private final Set<String> checked = new TreeSet<>();

    private final Sightings sightings;
    private final GivenUp givenUp;

    RestoreChecker(Sightings sightings, GivenUp givenUp) {
        this.sightings = sightings;
        this.givenUp = givenUp;
    }

    /** Returns the history that the cut gives its group. */
    TrueLog check(GroupCut cut, AppliedEntries applied) {
        TrueLog log = checkLog(cut, applied);
        if (checked.add(cut.log().shelf().keyOf(cut.manifest().name()))) {
            checkBase(cut, log.upTo(cut.manifest().base().lastEntry().index()), applied);
        }
        return log;
    }

    /** A plan names each pack that is missing or damaged. The substitute has all committed batches but the named losses. */
    void checkRescue(Holdings plan, long groupId, AppliedEntries applied, Predicate<String> isLost) {
        GroupCut cut = plan.cut(groupId);
        TrueLog log = checkLog(cut, applied);
        Manifest base = cut.manifest().base();
        List<Loss> losses = plan.losses().stream()
                .filter(loss -> loss.group().equals(cut.name()))
                .toList();
        Set<Long> aborted = abortedOffsets(log);
        long startOffset = Math.max(base.startOffset(), log.lowWatermark());
        for (Pack pack : base.packs()) {
            String key = cut.log().shelf().keyOfPack(pack.location().orElseThrow());
            if (!isLost.test(key)) {
                continue;
            }
            require(
                    Stream.concat(plan.replaced().stream(), losses.stream().map(Loss::cause))
                            .anyMatch(fault -> fault.contains(key)),
                    Invariant.DAMAGE_IN_BUCKET_IS_NAMED,
                    "the plan of a restore relies on %s",
                    key);
            if (pack.isVerbatim() && log.origin().index() == 0 && !log.hasBreak()) {
                Predicate<StoredBatch> isPromised =
                        batch -> batch.baseOffset() >= Math.max(startOffset, pack.baseOffset())
                                && batch.nextOffset() <= pack.nextOffset()
                                && losses.stream()
                                        .noneMatch(loss -> loss.fromOffset() <= batch.baseOffset()
                                                && batch.baseOffset() < loss.toOffset());
                List<StoredBatch> committed = log.batches().stream()
                        .filter(isPromised)
                        .filter(batch -> !aborted.contains(batch.baseOffset()))
                        .toList();
                List<StoredBatch> rescued = committedInSubstitute(cut, pack, losses).stream()
                        .filter(isPromised)
                        .toList();
                require(
                        rescued.equals(committed),
                        Invariant.ARCHIVE_HAS_THE_HISTORY,
                        "the substitute of %s has %s in place of %s",
                        key,
                        rescued,
                        committed);
            }
        }
    }

    private static List<StoredBatch> committedInSubstitute(GroupCut cut, Pack lost, List<Loss> losses) {
        Shelf shelf = new DirectoryShelf(new SimulatedDisk(0), Path.of("/base"));
        List<StoredBatch> batches = new ArrayList<>();
        Salvage.Visitor collector = new Salvage.Visitor() {
            @Override
            public boolean onBatch(StoredBatch batch) {
                return batches.add(batch);
            }

            @Override
            public boolean onAborted(StoredBatch batch) {
                return true;
            }

            @Override
            public void onLost(long fromOffset, long toOffset) {
                // The comparison misses their batches.
            }
        };
        Manifest base = cut.manifest().base();
        new Substitutes(cut, losses)
                .write(shelf, base.name(), List.of(lost.name()), base).packs().stream()
                        .filter(Pack::isLocal)
                        .forEach(pack -> Salvage.walk(shelf, pack, collector));
        return batches;
    }

    private TrueLog checkLog(GroupCut cut, AppliedEntries applied) {
        Optional<Snapshot> snapshot = cut.snapshot();
        List<LogEntry> tail = new ArrayList<>();
        cut.forEachEntry(tail::add);
        EntryId start = snapshot.map(Snapshot::last).orElse(EntryId.NONE);
        TrueLog log =
                applied.upTo(tail.isEmpty() ? start : tail.get(tail.size() - 1).id());
        require(
                log.lastIndex() == cut.lastIndex()
                        && log.has(start)
                        && log.has(cut.manifest().base().lastEntry())
                        && (log.entries().isEmpty() || log.nextOffset() == cut.nextOffset()),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "%s is cut at index %d and offset %d, which does not follow from the manifest %s",
                cut.name(),
                cut.lastIndex(),
                cut.nextOffset(),
                cut.manifest().name());
        for (LogEntry entry : tail) {
            LogEntry original = log.at(entry.index());
            require(
                    matches(cut.name().groupId(), entry, original),
                    Invariant.ARCHIVE_HAS_THE_HISTORY,
                    "the archive of %s has %s in place of %s",
                    cut.name(),
                    entry,
                    original);
        }
        snapshot.ifPresent(found -> require(
                applied.isStateAfter(start, found.state())
                        && found.nextOffset() <= cut.manifest().base().floor(),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "the archive of %s has a wrong snapshot of %s",
                cut.name(),
                start));
        return log;
    }

    /** A replica may apply an entry before the loss and archive its substitute, or the other way round. */
    boolean matches(long groupId, LogEntry archived, LogEntry applied) {
        return archived.equals(applied)
                || standsFor(groupId, archived, applied)
                || standsFor(groupId, applied, archived);
    }

    /** An accepted loss leaves nothing of a command. It guesses the term, and has no stamp at the start of a segment. */
    private boolean standsFor(long groupId, LogEntry substitute, LogEntry lost) {
        return givenUp.has(groupId, substitute.baseOffset(), substitute.nextOffset())
                && (LossMarker.isOne(substitute)
                        || (substitute.type() == EntryType.NO_OP
                                && (substitute.timestampMillis() > 0
                                        || substitute.id().equals(lost.id()))));
    }

    /** @param log ends with the base's last entry */
    private void checkBase(GroupCut cut, TrueLog log, AppliedEntries applied) {
        Manifest manifest = cut.manifest().base();
        TrueLog whole = applied.withInherited(log).orElse(null);
        if (manifest.floor() == 0 || whole == null) {
            return;
        }
        require(
                manifest.startOffset() <= log.lowWatermark() || manifest.startOffset() <= applied.lostLowWatermark(log),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "the archive of %s begins at offset %d, above the low-water mark %d",
                cut.name(),
                manifest.startOffset(),
                log.lowWatermark());
        Map<Long, Written> stored = new TreeMap<>();
        List<LostRecords> lost = new ArrayList<>();
        Base base = new Base(cut.log().shelf(), manifest);
        for (List<StoredBatch> next = base.read(0, Integer.MAX_VALUE);
                !next.isEmpty();
                next = base.read(next.get(next.size() - 1).nextOffset(), Integer.MAX_VALUE)) {
            next.forEach(batch -> recordsOf(batch, lost).forEach(record -> stored.put(record.offset(), record)));
        }
        require(
                lost.stream()
                        .allMatch(range ->
                                givenUp.mayHaveLostAll(cut.name().groupId(), range.firstOffset(), range.nextOffset())),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "the base %s of %s has markers for records whose loss nobody has accepted",
                cut.manifest().name(),
                cut.name());
        List<Written> written = whole.batches().stream()
                .filter(batch -> batch.baseOffset() < manifest.floor() && batch.nextOffset() > manifest.startOffset())
                .flatMap(batch -> recordsOf(batch, lost).stream())
                .filter(record -> record.offset() >= manifest.startOffset())
                .toList();
        Set<Long> aborted = abortedOffsets(whole);
        // Compaction makes no pack of records that are all aborted, so a base of verbatim packs may lack those.
        Predicate<Written> mayBeDropped =
                manifest.packs().stream().allMatch(Pack::isVerbatim) && manifest.sweptOffset() == 0
                        ? record -> aborted.contains(record.offset())
                        : compactedAway(aborted, written, manifest)
                                .or(record -> lost.stream().anyMatch(range -> range.nextOffset() > record.offset()));
        Predicate<Written> mayBeGone = mayBeDropped.and(record -> !isInVerbatimPack(record.offset(), manifest));
        for (Written record : written) {
            Written found = stored.get(record.offset());
            require(
                    lost.stream()
                                    .anyMatch(range -> range.firstOffset() <= record.offset()
                                            && record.offset() < range.nextOffset())
                            || (found == null ? mayBeGone.test(record) : found.equals(record)),
                    Invariant.ARCHIVE_HAS_THE_HISTORY,
                    "the base %s of %s has %s in place of %s",
                    cut.manifest().name(),
                    cut.name(),
                    found,
                    record);
        }
        if (!stored.isEmpty()) {
            sightings.met(
                    manifest.sweptOffset() > 0
                            ? RareState.RESTORED_FROM_SWEPT_BASE
                            : RareState.RESTORED_FROM_FULL_PACKS);
        }
    }

    /** @param lost gets the offsets of a loss marker, which has no records here */
    private static List<Written> recordsOf(StoredBatch batch, List<LostRecords> lost) {
        // A pack may cut the marker of a large loss into pieces.
        List<Written> records = TableOracle.recordsOf(batch);
        if (!records.isEmpty() && records.get(0).headers().equals("quorate.lost=")) {
            lost.add(new LostRecords(batch.baseOffset(), batch.nextOffset()));
            return List.of();
        }
        return records;
    }

    private static boolean isInVerbatimPack(long offset, Manifest manifest) {
        return manifest.packsAfter(offset).stream()
                .limit(1)
                .anyMatch(pack -> pack.isVerbatim() && pack.baseOffset() <= offset);
    }

    private static Set<Long> abortedOffsets(TrueLog log) {
        Set<Long> aborted = new TreeSet<>();
        log.transactions().stream()
                .filter(part -> !part.commits)
                .flatMap(part -> part.entries.stream())
                .forEach(batch ->
                        LongStream.range(batch.baseOffset(), batch.nextOffset()).forEach(aborted::add));
        return aborted;
    }

    private static Predicate<Written> compactedAway(Set<Long> aborted, List<Written> written, Manifest manifest) {
        Map<String, Long> latest = new TreeMap<>();
        for (Written record : written) {
            if (record.key() != null && !aborted.contains(record.offset())) {
                latest.put(record.key(), record.offset());
            }
        }
        return record -> aborted.contains(record.offset())
                || (record.key() != null && latest.getOrDefault(record.key(), 0L) > record.offset())
                || (record.isTombstone() && record.offset() < manifest.horizon());
    }
}
