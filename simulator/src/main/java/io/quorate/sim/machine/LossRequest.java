/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.Damage;
import io.quorate.logstore.Journal;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Result;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows one {@code accept-loss} at one node. The request may give up only the entries that the node's disk could not read when it
 * came. If no answer tells its outcome, the disk does.
 *
 * <p>The disks of the peers do not count. A peer may keep an intact copy that the node cannot use: one that the operator calls gone,
 * or one that lies behind the peer's own damage.
 */
public final class LossRequest {
    /** The readable entries of a log, by index. */
    private record Log(NavigableMap<Long, LogEntry> entries, boolean isDamaged, boolean isEndUnknown, long nextOffset) {
        static final Log NONE = new Log(new TreeMap<>(), false, false, 0);
    }

    private final SimulatedDisk disk;
    private final StoreIdentity identity;
    private final GivenUp givenUp;

    /** The disk as the request has found it; null once the request has ended. */
    private @Nullable SimulatedDisk before;

    /** Call it just before the node gets the request. */
    public LossRequest(SimulatedDisk disk, int nodeId, long groupId, GivenUp givenUp) {
        this.disk = disk;
        this.identity = new StoreIdentity(SimulatedNode.CLUSTER_ID, nodeId, groupId);
        this.givenUp = givenUp;
        this.before = disk.snapshot(0);
    }

    /** An observer hears of an accepted loss, and a refusal says if it leaves a doubt. */
    public void onAnswer(Result<LostRecords> answer) {
        answer.ifOkOrElse(this::check, refusal -> {
            if (refusal.message().contains("may have been given up already")) {
                onInterrupted();
            }
        });
        before = null;
    }

    /** Call it when the node's process ends, also after an answer. */
    public void onInterrupted() {
        findLoss().ifPresent(lost -> givenUp.onAccepted(identity.groupId(), lost));
        before = null;
    }

    private void check(LostRecords told) {
        Optional<LostRecords> found = findLoss();
        Violation.require(
                told.firstOffset() == told.nextOffset()
                        || found.filter(lost -> lost.firstOffset() <= told.firstOffset()
                                        && told.nextOffset() <= lost.nextOffset())
                                .isPresent(),
                Invariant.GIVEN_UP_ONLY_WHEN_LOST,
                "%s gives up %s, but has replaced only these damaged records: %s",
                identity,
                told,
                found);
    }

    /** The offsets of the substitutes that stand where the log was damaged. A log that has given up only its end has none. */
    private Optional<LostRecords> findLoss() {
        Log old = before == null ? Log.NONE : read(before);
        if (!old.isDamaged()) {
            return Optional.empty();
        }
        Log now = read(disk.snapshot(0));
        List<LogEntry> substitutes = now.entries().values().stream()
                .filter(entry -> !old.entries().containsKey(entry.index()))
                .filter(entry -> entry.type() == EntryType.NO_OP || LossMarker.isOne(entry))
                .toList();
        if (substitutes.isEmpty()) {
            return Optional.of(new LostRecords(now.nextOffset(), now.nextOffset()))
                    .filter(end -> old.isEndUnknown() && !now.isEndUnknown() && !now.equals(Log.NONE));
        }
        return Optional.of(new LostRecords(
                substitutes.get(0).baseOffset(),
                substitutes.get(substitutes.size() - 1).nextOffset()));
    }

    private Log read(SimulatedDisk copy) {
        try (LogStore store = Journal.read(copy, MachineDisk.DATA_DIRECTORY, new WriteBuffer(4096))
                .copyFor(identity.groupId())
                .openLog(copy, identity, LogStoreConfig.DEFAULT.asOneOf(1), Runnable::run)) {
            boolean isEndUnknown = store.damage().filter(Damage::isOpenEnded).isPresent();
            List<SegmentInfo> segments = store.segments();
            SegmentInfo last = segments.get(segments.size() - 1);
            NavigableMap<Long, LogEntry> entries = new TreeMap<>();
            for (long index = store.firstIndex(); index <= last.lastIndex(); index++) {
                readIfIntact(store, index).forEach(entry -> entries.put(entry.index(), entry));
            }
            return new Log(entries, store.damage().isPresent(), isEndUnknown, last.nextOffset());
        } catch (StorageException unusable) {
            // The replica is being removed, so nobody reads its substitutes.
            return Log.NONE;
        }
    }

    private static List<LogEntry> readIfIntact(LogStore store, long index) {
        try {
            return store.read(index, index, 1);
        } catch (CorruptLogException damaged) {
            return List.of();
        }
    }
}
