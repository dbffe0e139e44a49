/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Breaks;
import io.quorate.node.archive.restore.GroupCut;
import io.quorate.node.archive.restore.Holdings;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.time.NodeClock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Checks the cuts of a restore together: each has all before the time and nothing much later, and no transaction is torn. */
final class PointChecker {
    /** The time of a node runs at most this far ahead of the clocks, and that of a receipt ahead of the truth. */
    static final int EARLY_MILLIS = 250;

    /** With right clocks, the time of a node is at most this far from the true time. */
    private static final int SKEW_MILLIS = 1_250;

    private final Sightings sightings;
    private final GivenUp givenUp;
    private final RestoreChecker restores;
    private final LongFunction<AppliedEntries> groups;
    private final BooleanSupplier areClocksRight;
    private final LongSupplier leadMillis;

    /**
     * @param groups by group id
     * @param leadMillis how much further a fast monotonic clock may carry the time of a node ahead
     */
    PointChecker(
            Sightings sightings,
            GivenUp givenUp,
            LongFunction<AppliedEntries> groups,
            BooleanSupplier areClocksRight,
            LongSupplier leadMillis) {
        this.sightings = sightings;
        this.givenUp = givenUp;
        this.restores = new RestoreChecker(sightings, givenUp);
        this.groups = groups;
        this.areClocksRight = areClocksRight;
        this.leadMillis = leadMillis;
    }

    /** For a restore that needs a lost pack of this group. */
    void checkRescue(RestorePoint point, long groupId, Predicate<String> isLost) {
        restores.checkRescue(Holdings.of(point, Long.MAX_VALUE), groupId, groups.apply(groupId), isLost);
    }

    /** @param onAim gets the times that a restore should try too; see {@link WholeTransactions#timesBeforeInputs} */
    void check(RestorePoint point, Consumer<Long> onAim) {
        Map<GroupName, TrueLog> logs = new LinkedHashMap<>();
        for (GroupCut cut : point.cuts()) {
            AppliedEntries applied = groups.apply(cut.name().groupId());
            // The first snapshot of a restored topic is in the bucket before any replica has it.
            point.registry()
                    .restores()
                    .of(cut.name().topic())
                    .ifPresent(restore -> applied.onRestored(new EntryId(restore.getTerm(), 1)));
            TrueLog log = restores.check(cut, applied);
            logs.put(cut.name(), log);
            // A topic that is deleted may lack its last interval.
            if (areClocksRight.getAsBoolean() && cut.isVouched()) {
                checkTime(cut, log, applied, point.millis());
            }
        }
        if (areClocksRight.getAsBoolean()) {
            checkTransactions(point, logs, onAim);
            logs.forEach((name, log) -> checkNothingLater(name, log, point.millis()));
        }
        require(
                logs.size() == 1 + point.registry().allPartitions().size(),
                Invariant.RESTORE_HAS_ALL_BEFORE_ITS_TIME,
                "a restore has only the groups %s",
                logs.keySet());
    }

    /** A deleted topic may lack its last interval. */
    private void checkTransactions(RestorePoint point, Map<GroupName, TrueLog> all, Consumer<Long> onAim) {
        Map<GroupName, TrueLog> cuts = new LinkedHashMap<>(all);
        cuts.keySet().removeIf(group -> !point.cut(group.groupId()).isVouched());
        Map<GroupName, TrueLog> logs = new LinkedHashMap<>();
        cuts.keySet()
                .forEach(group -> logs.put(group, groups.apply(group.groupId()).present()));
        WholeTransactions transactions = new WholeTransactions(cuts, logs, groups, sightings);
        transactions.check();
        transactions.timesBeforeInputs().forEach(onAim);
    }

    private void checkTime(GroupCut cut, TrueLog log, AppliedEntries applied, long atMillis) {
        EntryId needed = applied.last(each -> each.entry().timestampMillis() > 0
                && each.millis()
                        < atMillis
                                - (each.entry().timestampMillis() <= atMillis ? EARLY_MILLIS : SKEW_MILLIS)
                                - leadMillis.getAsLong());
        require(
                log.has(needed)
                        || lacksOnlyLostEntries(cut, needed.index())
                        || mayBeGivenUp(cut.name().groupId(), needed),
                Invariant.RESTORE_HAS_ALL_BEFORE_ITS_TIME,
                "a restore to %d ms gives %s the entries up to index %d, and not %s",
                atMillis - NodeClock.START_MILLIS,
                cut.name(),
                log.lastIndex(),
                needed);
    }

    /** Whether a later break has cut the entry off, or may have put a substitute in its place. */
    private boolean mayBeGivenUp(long groupId, EntryId id) {
        AppliedEntries applied = groups.apply(groupId);
        if (!Breaks.lieBetween(id.term(), applied.last(any -> true).term())) {
            return false;
        }
        TrueLog present = applied.present();
        if (id.index() <= present.origin().index() || !present.has(id)) {
            return true;
        }
        LogEntry entry = present.at(id.index());
        return givenUp.has(groupId, entry.baseOffset(), entry.nextOffset());
    }

    /** The substitute of a lost entry has no stamp if it begins a segment, so a cut may end before it. */
    private boolean lacksOnlyLostEntries(GroupCut cut, long neededIndex) {
        if (neededIndex <= cut.lastIndex() || cut.log().reachFrom(cut.lastIndex()) < neededIndex) {
            return false;
        }
        List<LogEntry> lacking = new ArrayList<>();
        cut.log().read(cut.lastIndex() + 1, neededIndex, lacking::add);
        LogEntry needed = lacking.get(lacking.size() - 1);
        return givenUp.has(cut.name().groupId(), needed.baseOffset(), needed.nextOffset())
                && lacking.stream().allMatch(entry -> entry.timestampMillis() == 0);
    }

    private static void checkNothingLater(GroupName name, TrueLog log, long atMillis) {
        long latestMillis =
                log.entries().stream().mapToLong(LogEntry::timestampMillis).reduce(0, Math::max);
        require(
                latestMillis <= atMillis + 2 * SKEW_MILLIS,
                Invariant.KEPT_TIME_IS_RESTORABLE,
                "a restore to %d ms gives %s an entry of %d ms",
                atMillis - NodeClock.START_MILLIS,
                name,
                latestMillis - NodeClock.START_MILLIS);
    }
}
