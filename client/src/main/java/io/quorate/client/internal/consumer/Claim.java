/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.consumer.Progress;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.reader.KnownHoles;
import io.quorate.client.internal.sends.Sends;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One period in which a consumer has one partition, and how far it has got. Thread-safe. */
public final class Claim {
    /** An offset that is not known. */
    public static final long NONE = -1;

    /** The refusals of a request about a topic that was deleted. */
    public static final Set<Kind> GONE = Set.of(Kind.UNKNOWN_TOPIC, Kind.UNKNOWN_PARTITION, Kind.TOPIC_RECREATED);

    /** The text of a commit within the swept part of a compacted partition. */
    private static final Pattern SWEPT = Pattern.compile("swept_offset=(\\d{1,18})");

    /** The text of a commit behind aborted records. */
    private static final Pattern ABORTED = Pattern.compile("aborted_from=(\\d{1,18})");

    /** The states follow each other in this order. */
    public enum State {
        OWNED,
        /** The consumer is to give the partition up, and may still commit. */
        REVOKED,
        LOST
    }

    /** The sends that the application has made for the records from this offset on. */
    record Output(long offset, Sends sends) {}

    private final TopicPartition partition;
    private final long groupId;
    private final long token;
    private final boolean inherited;
    private final BooleanSupplier leased;
    private final Freshness freshness = new Freshness();
    private final SeenGenerations generations = new SeenGenerations();
    /** The output of processed records that is not known to be acknowledged, the oldest first. */
    private final Deque<Output> outputs = new ArrayDeque<>();

    private volatile State state = State.OWNED;
    private volatile boolean deleted;
    private Optional<QuorateException> trouble = Optional.empty();
    private OptionalLong stableOffset = OptionalLong.empty();
    /** From the report with the highest end. */
    private KnownHoles holes = KnownHoles.NONE;

    private long delivered = NONE;
    private long processed = NONE;
    private long pinned = NONE;
    private long committed;
    /** The generation that the last commit has named; 0 if none. */
    private long committedGeneration;
    /** See {@link io.quorate.client.internal.reader.ReadStart#sweptOffset}. */
    private OptionalLong sweptOffset = OptionalLong.empty();

    /** The swept offset that the group's commit had when this claim began, and that commit. */
    private long inheritedSweptOffset;

    private final long inheritedOffset;

    /** The aborted records that this consumer or an earlier owner has last passed at the end of the log. */
    private long abortedFrom = NONE;

    private long abortedUntil = NONE;

    /** Whether a commit was sent after the last one that was answered. */
    private boolean inDoubt;

    /** The offset of the last commit, or of a later start or seek. An aborted transaction goes back to it. */
    private long settled = NONE;
    /** Whether delivered records belong to a transaction, which alone may commit them. */
    private boolean inTransaction;
    /** No commit goes below this offset. Only a seek lowers it. */
    private long floor;

    /**
     * @param committed the offset to go on from, in a group that of the last commit; or {@link #NONE}
     * @param leased    whether the session of the member surely lasts
     */
    public Claim(TopicPartition partition, long groupId, long token, long committed, BooleanSupplier leased) {
        this.partition = partition;
        this.groupId = groupId;
        this.token = token;
        this.inherited = token != 0 && committed != NONE;
        this.committed = committed;
        this.inheritedOffset = committed;
        this.floor = committed;
        this.leased = leased;
    }

    public TopicPartition partition() {
        return partition;
    }

    public long groupId() {
        return groupId;
    }

    public long token() {
        return token;
    }

    public SeenGenerations generations() {
        return generations;
    }

    /** Whether the group had an offset for the partition when this claim began. */
    boolean isInherited() {
        return inherited;
    }

    public State state() {
        return state;
    }

    void enter(State next) {
        state = next;
    }

    /** The topic is gone, and its offsets with it. So there is nothing to commit any more. */
    public void onDeleted() {
        deleted = true;
    }

    public boolean isDeleted() {
        return deleted;
    }

    /** Whether no other member can own the partition at this moment. */
    public boolean isExclusive() {
        return state != State.LOST && leased.getAsBoolean();
    }

    /** The offset after the last record that the application has got. */
    public synchronized long deliveredOffset() {
        return delivered;
    }

    /** The offset after the last record that the application is done with. */
    public synchronized long processedOffset() {
        return processed;
    }

    /** As {@link #processedOffset}, but not beyond a record whose output is under way or has failed. */
    public synchronized long finishedOffset() {
        dropAcknowledged();
        long finished = processed;
        for (Output output : outputs) {
            finished = Math.min(finished, output.offset());
        }
        return finished;
    }

    /** The records that are delivered and not yet processed have this output. */
    synchronized void addOutput(Sends sends) {
        dropAcknowledged();
        if (!sends.haveSucceeded()) {
            outputs.add(new Output(processed, sends));
        }
    }

    synchronized List<Output> outputs() {
        dropAcknowledged();
        return List.copyOf(outputs);
    }

    /** The records with failed output come again. */
    synchronized void dropOutputs() {
        outputs.clear();
    }

    private void dropAcknowledged() {
        while (!outputs.isEmpty() && outputs.getFirst().sends().haveSucceeded()) {
            outputs.removeFirst();
        }
    }

    /** The start that is to be committed in every commit mode, because "latest" is elsewhere for the next owner. */
    public synchronized long pinnedOffset() {
        return committed == NONE ? pinned : NONE;
    }

    /** The offset of the last commit, or else the pinned one; or {@link #NONE}. */
    synchronized long startOffset() {
        return committed == NONE ? pinned : committed;
    }

    public synchronized void onCommitted(long offset, long lastGeneration) {
        committed = offset;
        settled = settled == NONE ? NONE : Math.max(settled, offset);
        committedGeneration = lastGeneration;
        inDoubt = false;
    }

    public synchronized void onCommitSent() {
        inDoubt = true;
    }

    public synchronized boolean isSurelyCommitted(long offset) {
        // After a break, the same offset may follow another record.
        long generation = generations.before(offset);
        return !inDoubt && committed == offset && (generation == 0 || generation == committedGeneration);
    }

    /** The generation of the record before this offset, if the last commit was of this offset; otherwise 0. */
    synchronized long committedGeneration(long offset) {
        return committed == offset ? committedGeneration : 0;
    }

    synchronized OptionalLong sweptOffset() {
        return sweptOffset;
    }

    synchronized void setSweptOffset(OptionalLong offset) {
        sweptOffset = offset;
    }

    /** The swept offset of an application that holds the records before this offset, from an earlier owner or run. */
    synchronized OptionalLong sweptOffsetToResume(long offset) {
        return OptionalLong.of(offset <= inheritedOffset ? inheritedSweptOffset : 0);
    }

    /** The swept offset of an application that seeks, and keeps its records. It has got the tombstones that it has passed. */
    synchronized OptionalLong sweptOffsetToSeek() {
        return sweptOffset.isPresent() ? OptionalLong.of(Math.max(sweptOffset.getAsLong(), processed)) : sweptOffset;
    }

    /**
     * The text for a commit of this offset. Without it, the next owner of a partition that is read for the first time
     * would be told that it has missed deletions. Or it would take aborted records for ones that its store has lost.
     */
    public synchronized String commitText(long offset) {
        if (sweptOffset.orElse(0) > offset) {
            return "swept_offset=" + sweptOffset.getAsLong();
        }
        return offset == abortedUntil ? "aborted_from=" + abortedFrom : "";
    }

    /** This offset, or the first of the aborted records that come right before it. */
    synchronized long withoutAborted(long offset) {
        return offset == abortedUntil ? abortedFrom : offset;
    }

    /** Takes the {@link #commitText} of the commit at which this claim begins. */
    public synchronized void inherit(String commitText) {
        Matcher swept = SWEPT.matcher(commitText);
        inheritedSweptOffset = swept.matches() ? Long.parseLong(swept.group(1)) : 0;
        Matcher aborted = ABORTED.matcher(commitText);
        if (aborted.matches()) {
            abortedFrom = Math.min(inheritedOffset, Long.parseLong(aborted.group(1)));
            abortedUntil = inheritedOffset;
        }
    }

    /** The offset to send for a commit of this one: an old commit that is repeated must not undo a newer one. */
    public synchronized long raiseFloor(long offset) {
        floor = Math.max(floor, offset);
        return floor;
    }

    synchronized void dropFloor() {
        floor = NONE;
    }

    public synchronized void pin(long offset) {
        pinned = offset;
    }

    /** The first offset that no commit covers. The answer to a commit may come after a seek, and counts no further. */
    synchronized long uncommittedOffset() {
        return Math.min(settled, processed);
    }

    synchronized void setInTransaction(boolean isIn) {
        inTransaction = isIn;
    }

    /** Returns the offset for a plain commit, or {@link #NONE} during a transaction. None begins or ends in between. */
    public synchronized long outsideTransaction(LongSupplier offset) {
        return inTransaction ? NONE : offset.getAsLong();
    }

    /** As {@link #moveTo}, for a start or a seek. */
    synchronized void restartAt(long offset) {
        settled = NONE;
        moveTo(offset);
    }

    synchronized void moveTo(long offset) {
        settled = settled == NONE ? offset : settled;
        delivered = offset;
        processed = offset;
    }

    /**
     * Moves over offsets without a record if they reach the end of the log, so that the lag becomes 0. Other holes are
     * passed with the next record: a commit that is ahead of the application's checkpoint looks like a restored store.
     */
    synchronized boolean passFinalHole(long nextOffset, boolean isAborted) {
        boolean passes = nextOffset > delivered
                && nextOffset >= freshness.highWatermark().orElse(Long.MAX_VALUE);
        if (passes && isAborted) {
            abortedFrom = withoutAborted(delivered);
            abortedUntil = nextOffset;
        }
        if (passes) {
            moveTo(nextOffset);
        }
        return passes;
    }

    synchronized void onDelivered(long nextOffset) {
        delivered = nextOffset;
    }

    synchronized void onProcessed() {
        processed = delivered;
        freshness.reach(processed);
    }

    /** All records before this offset are finished. Later ones may be under way, and no commit must cover them. */
    synchronized void onFinished(long nextOffset) {
        delivered = nextOffset;
        onProcessed();
    }

    synchronized void onReport(long highWatermark, KnownHoles holesBelow, long nowNanos) {
        trouble = Optional.empty();
        if (highWatermark >= freshness.highWatermark().orElse(0)) {
            holes = holesBelow;
        }
        freshness.report(highWatermark, nowNanos);
    }

    synchronized void onCurrentEnd(long highWatermark) {
        freshness.lowerTo(highWatermark);
    }

    /** @param offset empty unless a transaction is open */
    synchronized void setStableOffset(OptionalLong offset) {
        stableOffset = offset;
    }

    synchronized OptionalLong heldBackAt() {
        return delivered >= stableOffset.orElse(Long.MAX_VALUE) ? stableOffset : OptionalLong.empty();
    }

    /** Returns whether the partition was well before. */
    synchronized boolean onTrouble(QuorateException error) {
        boolean first = trouble.isEmpty();
        trouble = Optional.of(error);
        return first;
    }

    synchronized Progress progress(long nowNanos) {
        freshness.reach(processed);
        OptionalLong end = freshness.highWatermark();
        return new Progress(
                processed == NONE ? OptionalLong.empty() : OptionalLong.of(processed),
                end,
                freshness.staleness(nowNanos),
                trouble,
                processed == NONE || end.isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(holes.recordsBetween(processed, end.getAsLong())));
    }
}
