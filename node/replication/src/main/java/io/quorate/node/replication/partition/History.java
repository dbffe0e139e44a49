/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.GenerationEnd;
import io.quorate.node.api.Result;
import io.quorate.node.replication.base.Base.EarlyEnd;
import io.quorate.node.replication.base.Manifest.Break;
import io.quorate.node.replication.partition.GenerationLookup.End;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.log.TermStarts;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Tells whether the applied log has the records that a reader has seen. The reader names its next offset, and the
 * generation of the record before it. By Raft's log matching, the log has them all if it has that generation up to that
 * offset. Event loop only.
 *
 * <pre>
 *   offset       0  1  2  3        4
 *   the reader   5  5  5  5        6          has seen up to offset 5, generation 6
 *   this log     5  5  5  1000006  1000006    goes on from offset 3
 * </pre>
 *
 * <p>The log is consulted only for a generation from before a {@linkplain Breaks break}. So an ordinary read costs a few
 * comparisons, and the guessed generations of an accepted loss mislead nobody.
 */
final class History {
    private final PartitionReplica partition;
    private final Replica replica;
    private final PartitionLog log;

    /** The applied term when the log was last searched for breaks. */
    private long searchedTerm;

    private long breakTerm;

    History(PartitionReplica partition) {
        this.partition = partition;
        this.replica = partition.replica();
        this.log = partition.log();
    }

    /**
     * Whether {@link #compare} is needed.
     *
     * @param generation 0 if the reader names none
     * @param confirmed whether this replica has all that was committed before the request. Only then a generation that
     *     it does not know is from another history, and not from entries that are still to come
     */
    boolean isInDoubt(long generation, boolean confirmed) {
        return generation > 0
                && (generation < breakTerm()
                        || Breaks.lieBetween(generation, replica.core().term())
                        || mayPrecedeTrimmedBreak(generation)
                        || (confirmed && generation > appliedTerm()));
    }

    /** Two restores of one backup have generations that lie close together, and this log may begin after its break. */
    private boolean mayPrecedeTrimmedBreak(long generation) {
        return Breaks.lieBetween(0, generation)
                && generation < replica.core().terms().before().term();
    }

    /**
     * Whether this replica must catch up before it can compare: it has heard of a break after the generation, or the
     * reader has seen a break that this log lacks.
     */
    boolean lacksBreakAfter(long generation) {
        return Breaks.lieBetween(appliedTerm(), generation)
                || generation > 0
                        && Breaks.lieBetween(generation, replica.core().term())
                        && generation >= breakTerm()
                        && !Breaks.lieBetween(generation, appliedTerm());
    }

    /**
     * The first term after the newest break that the base or the applied log shows; 0 if they show none. If a backup is restored
     * twice, the generations of the first restore are only a little below it.
     */
    long breakTerm() {
        if (searchedTerm != appliedTerm()) {
            searchedTerm = appliedTerm();
            TermStarts terms = replica.core().terms();
            long index = terms.lastIndex();
            while (index >= terms.firstIndex()) {
                long term = terms.termAt(index);
                index = terms.firstIndexOfTermAt(index) - 1;
                if (term <= searchedTerm && Breaks.lieBetween(terms.termAt(index), term)) {
                    breakTerm = Math.max(breakTerm, term);
                }
            }
        }
        long newest = breakTerm;
        for (Break packed : log.generations().packedBreaks()) {
            if (!isStandIn(packed) && packed.place().generation() <= searchedTerm) {
                newest = Math.max(newest, packed.place().generation());
            }
        }
        return newest;
    }

    private static boolean isStandIn(Break packed) {
        return packed.generationBefore() == 0;
    }

    /** Finds the end of the generations up to this one. */
    private void findEnd(long generation, Consumer<Result<End>> answer) {
        log.generations()
                .findEnd(
                        generation,
                        found -> answer.accept(
                                found.map(end -> end.isTrimmed() && generation > 0 && log.hasPackedRecords()
                                        ? endInBase(generation, end)
                                        : end)));
    }

    /**
     * A base knows only its breaks, and not its elections. So a generation reaches to the next break or to the floor, as
     * far as it can tell.
     *
     * @param trimmed what the log alone answers
     */
    private End endInBase(long generation, End trimmed) {
        Optional<Break> next = packedBreakAfter(generation);
        if (next.filter(History::isStandIn).isPresent()) {
            return new End(next.get().place().generation(), trimmed.offset(), true);
        }
        long last =
                Math.min(trimmed.generation(), next.map(Break::generationBefore).orElse(Long.MAX_VALUE));
        long offset = Math.min(
                log.baseFloor(), next.map(each -> each.place().offset()).orElse(Long.MAX_VALUE));
        return Breaks.lieBetween(generation, last) ? trimmed : new End(Math.min(generation, last), offset, false);
    }

    private Optional<Break> packedBreakAfter(long generation) {
        return log.generations().packedBreaks().stream()
                .filter(each -> each.place().generation() > generation)
                .findFirst();
    }

    /**
     * The generation that a reader at the end of the log is to name. If no record has followed a break, that is not the
     * last record's. Once the break is trimmed, the log would refuse that one, however often the reader began anew.
     */
    long lastGeneration() {
        long last = partition.machine().lastGeneration();
        boolean isBeforeBreak = last > 0 && (last < breakTerm() || Breaks.lieBetween(last, appliedTerm()));
        return isBeforeBreak ? appliedTerm() : last;
    }

    private long appliedTerm() {
        return partition.machine().appliedTerm();
    }

    /**
     * Answers with the offset to go on from, or with nothing if the log has what the reader has seen.
     *
     * @param committed whether the reader has seen only committed records. A break may then have lost just their commit
     */
    void compare(long offset, long generation, boolean committed, Consumer<Result<OptionalLong>> answer) {
        long shared = mayBeForeign(generation) ? lastBeforeFirstBreak() : generation;
        long unstable = committed ? partition.machine().transactions().unstableAfter(shared) : Long.MAX_VALUE;
        compare(
                offset,
                generation,
                changed -> answer.accept(
                        changed.flatMap(next -> unstable < next.orElse(offset) ? changedAt(unstable) : changed)));
    }

    private void compare(long offset, long generation, Consumer<Result<OptionalLong>> answer) {
        compareWithBreaks(offset, generation, changed -> {
            if (changed instanceof Result.Ok<OptionalLong> ok) {
                // The manifest knows no elections, but the packed batches may show that one came earlier.
                log.generations()
                        .findEarlyEnd(
                                generation,
                                ok.value().orElse(offset),
                                found -> answer.accept(found.flatMap(end ->
                                        end.isPresent() ? changedAt(end.get().offset()) : changed)));
            } else {
                answer.accept(changed);
            }
        });
    }

    private void compareWithBreaks(long offset, long generation, Consumer<Result<OptionalLong>> answer) {
        if (mayBeForeign(generation)) {
            findEnd(
                    lastBeforeFirstBreak(),
                    found -> answer.accept(found.flatMap(end -> changedAt(Math.min(offset, end.offset())))));
            return;
        }
        findEnd(
                generation,
                found -> answer.accept(found.flatMap(end -> {
                    // If the break itself is trimmed, nothing tells any more on which side of it the reader's offset
                    // was, unless that lies within the hole.
                    boolean isKnown = end.isTrimmed()
                            ? !Breaks.lieBetween(generation, end.generation())
                                    && !log.largeHoles().isWithinHole(offset)
                                    && (generation >= breakTerm() || end.generation() < breakTerm())
                            : end.generation() == generation;
                    return isKnown && offset <= end.offset()
                            ? new Result.Ok<>(OptionalLong.empty())
                            : changedAt(Math.min(offset, end.offset()));
                })));
    }

    private boolean mayBeForeign(long generation) {
        return generation > appliedTerm() || mayBeOfOtherHistory(generation);
    }

    /**
     * A generation from after a break that this log lacks may be from a history that another disk has begun. Its number
     * does not tell where that history has left this one, since the number comes from the clock:
     *
     * <ol>
     *   <li>A backup that ends at offset 2 is restored. A reader sees offsets 2 to 7 in generation 130,000,600.
     *   <li>This log comes from the same backup. It has offsets 2 to 4 in generation 130,000,000, and then a second break.
     *   <li>The reader must go back to the first break. From the second, it would skip offsets 2 to 4.
     * </ol>
     */
    private boolean mayBeOfOtherHistory(long generation) {
        return Breaks.lieBetween(0, generation)
                && (log.generations().lacks(generation)
                        || packedBreakAfter(generation)
                                .filter(next -> !isStandIn(next) && next.generationBefore() < generation)
                                .isPresent());
    }

    /** No generation before the first break is higher. Negative for a log without a break. */
    private long lastBeforeFirstBreak() {
        return Math.min(Breaks.JUMP / 2, Breaks.firstNotBefore(appliedTerm())) - 1;
    }

    private Result<OptionalLong> changedAt(long offset) {
        return new Result.Ok<>(OptionalLong.of(Math.max(offset, log.startOffset())));
    }

    void endOf(long generation, Consumer<Result<GenerationEnd>> answer) {
        findEnd(
                mayBeOfOtherHistory(generation) ? lastBeforeFirstBreak() : generation,
                found -> found.orRefuse(answer, end -> endAtPackedElection(generation, end, answer)));
    }

    /** As in {@link #compare}, a reader is sent back only if it would otherwise skip a packed batch of a later generation. */
    private void endAtPackedElection(long generation, End end, Consumer<Result<GenerationEnd>> answer) {
        log.generations()
                .findEarlyEnd(
                        generation,
                        end.offset(),
                        found -> answer.accept(found.map(early -> new GenerationEnd(
                                Math.min(generation, end.generation()),
                                early.map(EarlyEnd::nextBatchOffset).orElse(end.offset())))));
    }
}
