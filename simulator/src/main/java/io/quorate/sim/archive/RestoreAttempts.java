/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.logstore.StorageException;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.archive.restore.GroupCut;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.archive.restore.Verification;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.SimulatedBucket;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.VirtualTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/** Works out restores from the bucket, to the times that are most at risk. Each failure needs a known cause. */
final class RestoreAttempts {
    private static final int AIMS_PER_LOOK = 4;

    private final VirtualTime time;
    private final Prng prng;
    private final Sightings sightings;
    private final BooleanSupplier areClocksRight;
    private final SimulatedBucket bucket;
    private final Gaps gaps;
    private final RotEffects rot;
    private final LongFunction<AppliedEntries> groups;
    private final PointChecker points;
    private final ObjectChecker objects;

    /** Times that a random draw would hardly hit, and whether each is still to be restored. */
    private final Map<Long, Boolean> aimedTimes = new TreeMap<>();

    private boolean hasDeleted;

    /** The earliest time that each deletion so far had to spare. */
    private long keptFromMillis;

    RestoreAttempts(
            VirtualTime time,
            Prng prng,
            Sightings sightings,
            BooleanSupplier areClocksRight,
            SimulatedBucket bucket,
            Gaps gaps,
            RotEffects rot,
            LongFunction<AppliedEntries> groups,
            PointChecker points,
            ObjectChecker objects) {
        this.time = time;
        this.prng = prng;
        this.sightings = sightings;
        this.areClocksRight = areClocksRight;
        this.bucket = bucket;
        this.gaps = gaps;
        this.rot = rot;
        this.groups = groups;
        this.points = points;
        this.objects = objects;
    }

    /** @param sparedFromMillis the earliest time that this deletion had to spare */
    void onDeleted(long sparedFromMillis) {
        hasDeleted = true;
        keptFromMillis = Math.max(keptFromMillis, sparedFromMillis);
    }

    void trySome(Folder life) {
        check(life, drawTime(life));
        aimedTimes.entrySet().stream()
                .filter(aim -> aim.getValue() && aim.getKey() >= keptFromMillis && life.covers(aim.getKey()))
                .filter(aim -> areClocksRight.getAsBoolean())
                .limit(AIMS_PER_LOOK)
                .toList()
                .forEach(aim -> {
                    aim.setValue(false);
                    check(life, OptionalLong.of(aim.getKey()));
                });
        if (areClocksRight.getAsBoolean() && prng.nextInt(8) == 0) {
            verify(life);
        }
        if (areClocksRight.getAsBoolean() && keptFromMillis > life.fromMillis() && prng.nextInt(4) == 0) {
            checkExpired(life);
        }
    }

    /** Empty if a restore to the last receipt works. A wrong result is a violation. */
    Optional<String> whyNotRestorable(Folder life) {
        try {
            RestorePoint point = RestorePoint.find(life, OptionalLong.empty(), RestorePoint.Workers.ONE);
            return checkUnlessLost(point).map(key -> "a restore needs " + key);
        } catch (RecoveryRefusedException | StorageException refused) {
            return Optional.of("a restore fails: " + refused.getMessage());
        }
    }

    /** If the restore needs a pack that rot has taken, this checks its rescue instead, and returns its key. */
    private Optional<String> checkUnlessLost(RestorePoint point) {
        for (GroupCut cut : point.cuts()) {
            long groupId = cut.name().groupId();
            for (Pack pack : cut.manifest().base().packs()) {
                String key = cut.log().shelf().keyOfPack(pack.location().orElseThrow());
                if (rot.mayLack(key)) {
                    points.checkRescue(point, groupId, this::isLost);
                    return Optional.of(key);
                }
            }
        }
        check(point);
        return Optional.empty();
    }

    private boolean isDueToRot(RuntimeException failure) {
        return rot.explains(FaultMessage.of(failure));
    }

    /** With a wrong clock, times do not tell whether the last receipt lies in the gap of a low disk. */
    private boolean isDueToGap(RuntimeException failure, Folder life, OptionalLong atMillis) {
        return gaps.all()
                .filter(gap -> FaultMessage.of(failure).concerns(gap.folder(), groups))
                .anyMatch(gap -> atMillis.isPresent()
                        ? gap.has(atMillis.getAsLong())
                        : !gap.isOfLoss() && (gap.has(life.untilMillis()) || !areClocksRight.getAsBoolean()));
    }

    private boolean isLost(String key) {
        return bucket.isSpoilt(key) || !bucket.objects().containsKey(key);
    }

    /** Each finding of {@code quorate archive verify} that has no known cause is a false alarm or a fault. */
    private void verify(Folder life) {
        Verification.run(
                life, keptFromMillis + bucket.keepMillis(), RestorePoint.Workers.ONE, new Verification.Listener() {
                    @Override
                    public void onRead(long bytes) {}

                    @Override
                    public void onFault(StorageException fault) {
                        require(
                                isDueToRot(fault),
                                Invariant.KEPT_TIME_IS_RESTORABLE,
                                "the verification finds %s",
                                fault.getMessage());
                    }

                    @Override
                    public void onGap(long groupId, long untilMillis) {
                        String groupFolder = new BucketShelf(bucket.direct(), life.id(), groupId).keyOf("");
                        require(
                                rot.mayLackEntriesAfter(groupFolder, gaps.indexBefore(groupFolder, untilMillis))
                                        || gaps.all()
                                                .anyMatch(gap -> gap.folder().equals(groupFolder)
                                                        && gap.untilMillis() == untilMillis),
                                Invariant.KEPT_TIME_IS_RESTORABLE,
                                "the verification finds a gap in %d",
                                groupId);
                    }
                });
    }

    /** Empty stands for the last receipt. A deletion threatens the oldest time most. */
    private OptionalLong drawTime(Folder life) {
        long oldest = Math.max(life.fromMillis(), keptFromMillis);
        boolean wantsOldest = hasDeleted && prng.nextInt(3) > 0;
        hasDeleted = false;
        if (!areClocksRight.getAsBoolean() || oldest > life.untilMillis() || (!wantsOldest && prng.nextInt(2) == 0)) {
            return OptionalLong.empty();
        }
        if (wantsOldest) {
            sightings.met(RareState.OLDEST_TIME_RESTORED_AFTER_DELETION);
        }
        return OptionalLong.of(wantsOldest ? oldest : oldest + prng.nextInt((int) (life.untilMillis() - oldest) + 1));
    }

    private void check(Folder life, OptionalLong atMillis) {
        try {
            checkUnlessLost(RestorePoint.find(life, atMillis, RestorePoint.Workers.ONE));
        } catch (RecoveryRefusedException | StorageException refused) {
            if (refused instanceof RecoveryRefusedException && isDueToGap(refused, life, atMillis)) {
                sightings.met(RareState.TIME_IN_GAP_REFUSED);
            } else if (!isDueToRot(refused)) {
                throw unrestorable(life, atMillis, refused);
            }
        } catch (RuntimeException failure) {
            throw unrestorable(life, atMillis, failure);
        }
    }

    /** A time that has expired may be refused, but must not be restored wrongly. */
    private void checkExpired(Folder life) {
        int span = (int) (Math.min(keptFromMillis, life.untilMillis()) - life.fromMillis());
        try {
            check(RestorePoint.find(
                    life, OptionalLong.of(life.fromMillis() + prng.nextInt(span + 1)), RestorePoint.Workers.ONE));
        } catch (RecoveryRefusedException | BucketException refused) {
            sightings.met(RareState.EXPIRED_TIME_REFUSED);
        } catch (StorageException damage) {
            if (!isDueToRot(damage)) {
                throw damage;
            }
        }
    }

    private Violation unrestorable(Folder life, OptionalLong atMillis, RuntimeException cause) {
        return new Violation(
                Invariant.KEPT_TIME_IS_RESTORABLE,
                "at " + time.nowMillis() + " ms, with keep " + bucket.keepMillis() + ", a restore to "
                        + (atMillis.orElse(life.untilMillis()) - NodeClock.START_MILLIS) + " ms fails: " + cause,
                cause);
    }

    private void check(RestorePoint point) {
        points.check(point, millis -> aimedTimes.putIfAbsent(millis, true));
        for (GroupCut cut : point.cuts()) {
            if (cut.isVouched()
                    && point.millis() >= Math.min(keptFromMillis, point.folder().untilMillis())) {
                BucketShelf shelf = cut.log().shelf();
                List<Pack> packs = cut.manifest().base().packs().stream()
                        .filter(pack ->
                                !rot.mayLack(shelf.keyOfPack(pack.location().orElseThrow())))
                        .toList();
                objects.checkPacks(shelf, packs, "a restore");
            }
        }
    }
}
