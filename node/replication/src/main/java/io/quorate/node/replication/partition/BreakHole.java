/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.LargeHoles;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.Proposal;
import io.quorate.raft.ProposeResult;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.Payload;
import io.quorate.raft.log.TermStarts;
import io.quorate.wire.Holes;
import java.util.concurrent.TimeUnit;

/**
 * Leaves a hole after a {@linkplain Breaks break} that may have lost records, so that their offsets are not given again. A reader
 * that has stored such an offset then gets all new records. Event loop only.
 *
 * <pre>
 *   before the restore   0 … 99  100 … 119
 *   after it             0 … 99  [command][skip][skip] …  130,000,000,000 …
 * </pre>
 *
 * <p>Each new leader decides once, before it takes an append. The hole is due if no entry with offsets follows the newest break.
 * The command lets a later leader finish it. A partition that follows a link gets no hole, because its offsets are the source's.
 *
 * <p>A node that joins after the break does not know what was lost. It need not: a leader proposes the hole before it changes the
 * members, so a log that makes the new node a voter has the command too.
 *
 * <p>A backup from an earlier release has a lower feature level, which rises a moment after the start. The leader waits for that.
 * Otherwise a race would decide whether the partition gets a hole, and whether it has a name. If nodes are missing, the leader
 * goes on, and decides again if the level allows a hole before the first record has come.
 */
final class BreakHole {
    private static final long LEVEL_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Five seconds. A registry that cannot raise the level must not stop the partition. */
    private static final int MAX_LEVEL_POLLS = 50;

    private final PartitionReplica partition;
    private final Replica replica;
    private final PartitionStateMachine machine;
    private final BreakLosses losses;

    /** The term in which this member has last decided. The other fields are of that term. */
    private long decidedTerm;
    /** No record gets a lower offset. */
    private long endOffset;

    private boolean needsCommand;

    /** Whether the feature level allowed no hole when the log ended at {@link #decidedOffset}. */
    private boolean lacksLevel;

    private long decidedOffset;
    private int levelPolls;
    private boolean isPollDue;

    BreakHole(PartitionReplica partition, BreakLosses losses) {
        this.partition = partition;
        this.replica = partition.replica();
        this.machine = partition.machine();
        this.losses = losses;
    }

    /** Proposes as much of the hole as Raft admits. Returns whether a part is left, so that appends must wait. */
    boolean proposeRest() {
        if (!replica.isReadyLeader()) {
            return false;
        }
        if (lacksLevel && replica.core().nextOffset() != decidedOffset) {
            // A record has followed the break, so a hole would come too late.
            lacksLevel = false;
        }
        if (decidedTerm != replica.core().term() || (lacksLevel && isOn(Feature.LINKS))) {
            if (awaitsLevel()) {
                pollLater();
                return true;
            }
            decide();
        }
        boolean isAdmitted = true;
        while (isAdmitted && replica.core().nextOffset() < endOffset) {
            isAdmitted = needsCommand ? proposeCommand() : proposeSkip();
        }
        return !isAdmitted;
    }

    /** Whether the applied log ends before the end of a hole. A reader of a lost offset would be told that it does not exist. */
    boolean isUnfinished() {
        if (proposeRest()) {
            return true;
        }
        long end = decidedTerm == replica.core().term() ? endOffset : 0;
        return machine.nextOffset() < Math.max(end, machine.largeHoles().endOffset());
    }

    private boolean awaitsLevel() {
        return !isOn(Feature.NAMED_HOLES)
                && levelPolls < MAX_LEVEL_POLLS
                && !partition.followsLink()
                && endOfDueHole() > 0
                && losses.canAllNameHoles();
    }

    /** The requests that wait are taken up again as after an applied entry. */
    private void pollLater() {
        if (!isPollDue) {
            isPollDue = true;
            replica.context().loop().schedule(LEVEL_POLL_NANOS, () -> {
                isPollDue = false;
                levelPolls++;
                if (replica.isReadyLeader()) {
                    replica.run(() -> partition.onApplied(replica.appliedIndex()));
                }
            });
        }
    }

    private void decide() {
        levelPolls = 0;
        lacksLevel = !isOn(Feature.LINKS);
        decidedOffset = replica.core().nextOffset();
        decidedTerm = replica.core().term();
        long named = machine.largeHoles().endOffset();
        // Skips need the level of links. A cluster of that level gets its hole, although no command can name it.
        long due = partition.followsLink() || !isOn(Feature.LINKS) ? 0 : endOfDueHole();
        needsCommand = due > named && isOn(Feature.NAMED_HOLES);
        endOffset = Math.max(due, named);
    }

    private boolean isOn(Feature feature) {
        return replica.context().features().isOn(feature);
    }

    /** 0 if no hole is due. */
    private long endOfDueHole() {
        TermStarts terms = replica.core().terms();
        long index = terms.lastIndex();
        while (index >= terms.firstIndex() && terms.termAt(index) > machine.lastGeneration()) {
            long term = terms.termAt(index);
            index = terms.firstIndexOfTermAt(index) - 1;
            long before = terms.termAt(index);
            if (Breaks.lieBetween(before, term)) {
                BreakLosses.Break at =
                        new BreakLosses.Break(partition.name().groupId(), term, machine.lastGeneration(), before == 0);
                return losses.mayHaveLost(at) ? Breaks.offsetAfter(machine.nextOffset(), term) : 0;
            }
        }
        return 0;
    }

    private boolean proposeCommand() {
        HoleCommand command = new HoleCommand(new LargeHoles.Hole(replica.core().nextOffset(), endOffset));
        needsCommand = !propose(EntryType.COMMAND, 0, PartitionCodec.encode(command));
        return !needsCommand;
    }

    private boolean proposeSkip() {
        int offsets =
                (int) Math.min(Integer.MAX_VALUE, endOffset - replica.core().nextOffset());
        return propose(EntryType.RECORDS, offsets, Payload.wrap(Holes.skip(offsets)));
    }

    private boolean propose(EntryType type, int offsets, Payload payload) {
        Proposal proposal = new Proposal(type, offsets, replica.context().time().millis(), payload);
        return replica.propose(proposal) instanceof ProposeResult.Admitted;
    }
}
