/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumedRecord.Origin;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.checkpoint.Generations;
import io.quorate.client.internal.checkpoint.Partners;
import io.quorate.client.internal.reader.PartitionFeed;
import io.quorate.client.internal.reader.PartitionFeed.Obstacle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Takes the records of one claimed partition in order, and stops at its gaps. Polling thread only. */
final class Cursor {
    /**
     * A checkpoint to go on from, once the records have shown that no break lies between the commit and it.
     *
     * @param generation of the commit; 0 if it has none
     * @param firstOffset the lowest offset that may lie after a break; empty until a record has been read
     */
    private record Doubt(long checkpoint, long generation, OptionalLong firstOffset) {}

    /** A partition keeps its turn within a batch for this long. Giving it up means unpacking the batch again. */
    private static final long LONGEST_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ConsumerParts parts;
    private final Assigner assigner;
    private final Claim claim;
    private final Deque<ConsumedRecord> decoded = new ArrayDeque<>();
    private Optional<Fetch> fetch = Optional.empty();
    /** The gap that the application has yet to accept. */
    private Optional<Gap> gap = Optional.empty();
    /** Runs when the application has accepted that the topic is another one. */
    private Runnable onRecreated = () -> {};
    /** Where to begin as long as the claim has no offset. */
    private Position start = Position.earliest();

    private Origin origin = Origin.NONE;
    /** The generation of the group's commit, if that is the origin; 0 if it has none. */
    private OptionalLong commitGeneration = OptionalLong.empty();

    private Optional<Doubt> doubt = Optional.empty();
    /** Whether the application was told that the partition's history has changed. */
    private boolean historyChanged;

    /** Whether the application was told of missed deletions, and has not answered with a seek yet. */
    private boolean deletesMissed;

    private boolean paused;
    private boolean closed;
    /** Whether the last {@link #take} has kept the turn, which began at {@code turnSinceNanos}. */
    private boolean keepsTurn;

    private long turnSinceNanos;
    /** Whether the first offset is to be committed. The loop reads it. */
    private volatile boolean pins;

    Cursor(ConsumerParts parts, Assigner assigner, Claim claim) {
        this.parts = parts;
        this.assigner = assigner;
        this.claim = claim;
        this.paused = parts.paused().contains(claim.partition());
    }

    Claim claim() {
        return claim;
    }

    /** A member may have waited for a promotion since its last description, so an unknown id costs a new one. */
    boolean isOfLinkedCluster(Checkpoint checkpoint) {
        if (checkpoint.groupId() != 0 && checkpoint.groupId() != claim.groupId() && !isOfPartner(checkpoint)) {
            describeAgain();
        }
        return isOfPartner(checkpoint);
    }

    private void describeAgain() {
        try {
            parts.descriptions()
                    .describeWith(claim.partition().topic(), claim.partition().partition());
        } catch (QuorateException e) {
            // The assigner ends the claim if the topic has really gone.
            if (!Claim.GONE.contains(e.kind())) {
                throw e;
            }
        }
        // The loop notes the description in a task of its own.
        parts.loop().await(CompletableFuture.runAsync(() -> {}, parts::onLoop));
    }

    private boolean isOfPartner(Checkpoint checkpoint) {
        return partners()
                .filter(known -> known.otherIds().contains(checkpoint.groupId()))
                .isPresent();
    }

    private Optional<Partners> partners() {
        return parts.cluster()
                .partners(claim.partition().topic(), claim.partition().partition())
                .filter(known -> known.groupId() == claim.groupId());
    }

    /** Begins a partition that has no commit or checkpoint. */
    void beginAnew(Position position) {
        pins = parts.hasMovingStart();
        moveTo(position);
    }

    void beginAtCommit(long offset, long lastGeneration) {
        moveTo(Position.offset(offset), lastGeneration, claim.sweptOffsetToResume(offset));
        origin = new Origin(claim.withoutAborted(offset), false, false, lastGeneration == 0);
        commitGeneration = OptionalLong.of(lastGeneration);
    }

    void beginAtCheckpoint(long offset, long lastGeneration) {
        moveTo(Position.offset(offset), lastGeneration, claim.sweptOffsetToResume(offset));
        parts.onLoop(claim::dropFloor);
        origin = new Origin(offset, true);
    }

    /**
     * Begins at a checkpoint that has no generation and lies beyond the group's commit. After a break between the two,
     * the checkpoint would skip new records. The first and the last record between them tell.
     */
    void beginAtCheckpointUnlessLost(long offset, long commit, long generation) {
        moveTo(Position.offset(commit));
        doubt = Optional.of(new Doubt(offset, generation, OptionalLong.empty()));
    }

    /** Begins before a gap. */
    void beginAt(Gap.Recreated first) {
        beginAt(first, () -> {});
    }

    /** @param onAccepted runs after the gap handler, unless that has sought. It may move this cursor, or throw to keep the gap */
    void beginAt(Gap.Recreated first, Runnable onAccepted) {
        onRecreated = onAccepted;
        pins = true;
        gap = Optional.of(first);
        askForTurn();
    }

    /** As {@link #moveTo}, and allows commits below the earlier ones. */
    void seek(Position position) {
        boolean keepsRecords = position instanceof Position.Offset && !deletesMissed;
        deletesMissed = false;
        moveTo(position, 0, keepsRecords ? claim.sweptOffsetToSeek() : OptionalLong.empty());
        origin = new Origin(0, false, historyChanged);
        // On the loop, so that it comes after the commits that were called for before.
        parts.onLoop(claim::dropFloor);
    }

    void moveTo(Position position) {
        moveTo(position, 0, OptionalLong.empty());
    }

    /** @param sweptOffset empty if the application holds no records from before the position */
    private void moveTo(Position position, long lastGeneration, OptionalLong sweptOffset) {
        stopFetching();
        gap = Optional.empty();
        start = position;
        origin = Origin.NONE;
        commitGeneration = OptionalLong.empty();
        doubt = Optional.empty();
        long offset = position instanceof Position.Offset named ? named.offset() : Claim.NONE;
        claim.generations().restart(offset, lastGeneration);
        claim.restartAt(offset);
        claim.setSweptOffset(sweptOffset);
        refetch(0);
    }

    /** Delivers the records from this offset on again, because their transaction was aborted. */
    void goBackTo(long offset) {
        // First, because a fetch that is being opened moves the claim.
        stopFetching();
        gap = Optional.empty();
        claim.restartAt(offset);
        refetch(0);
    }

    /** Drops all records that are not processed, and fetches them again. */
    void refetch(long delayNanos) {
        stopFetching();
        long offset = claim.processedOffset();
        claim.moveTo(offset);
        if (gap.isEmpty() && !closed) {
            fetch = Optional.of(fetchFrom(offset));
            fetch.get().startIn(delayNanos);
        }
    }

    private Fetch fetchFrom(long offset) {
        if (doubt.isPresent() && doubt.get().firstOffset().isPresent()) {
            // The claim stays behind, or the group would commit the records that are in doubt.
            Position last = Position.offset(doubt.get().checkpoint() - 1);
            return new Fetch(parts, claim, last, paused, found -> {}, this::askForTurn);
        }
        Position from = offset == Claim.NONE ? start : Position.offset(offset);
        return new Fetch(parts, claim, from, paused, this::onFound, this::askForTurn);
    }

    /** Called on the loop. */
    private void onFound(long offset) {
        claim.moveTo(offset);
        if (pins) {
            pins = false;
            claim.pin(offset);
            assigner.onPinned(claim, offset);
        }
    }

    private void stopFetching() {
        fetch.ifPresent(Fetch::close);
        fetch = Optional.empty();
        decoded.clear();
    }

    /** Any thread. */
    void askForTurn() {
        parts.inbox().turns().add(this);
    }

    /**
     * Uses a turn.
     *
     * @param idle whether all records that this method has returned before are processed. If not, a pause, gap or error
     *             has to wait, since each moves the claim. The caller asks for another turn when the records are processed
     */
    List<ConsumedRecord> take(int maxRecords, long nowNanos, boolean idle) {
        if (closed || claim.state() != Claim.State.OWNED) {
            return List.of();
        }
        if (!idle && (parts.paused().contains(claim.partition()) || isAtObstacle())) {
            leaveTurn();
            return List.of();
        }
        if (idle && parts.paused().contains(claim.partition()) != paused) {
            // A paused partition gives its memory back.
            paused = !paused;
            refetch(0);
        }
        if (paused) {
            return List.of();
        }
        try {
            if (decoded.isEmpty() && gap.isEmpty()) {
                feed().ifPresent(feed -> decode(feed, idle));
            }
            // Asked last, since decoding takes time.
            return claim.isExclusive() ? deliver(maxRecords) : List.of();
        } finally {
            planNextTurn(nowNanos);
        }
    }

    private Optional<PartitionFeed> feed() {
        return fetch.flatMap(Fetch::feed);
    }

    private boolean isAtObstacle() {
        return decoded.isEmpty() && feed().flatMap(PartitionFeed::obstacle).isPresent();
    }

    /** Gives the turn up without taking records. */
    void leaveTurn() {
        keepsTurn = false;
        feed().ifPresent(PartitionFeed::leaveBatch);
    }

    private void decode(PartitionFeed feed, boolean idle) {
        // The client may have described the partition only to read it.
        partners().ifPresent(known -> known.attachTo(claim.partition()));
        List<ConsumedRecord> records = feed.read(
                doubt.isPresent() ? 1 : parts.config().maxPollRecords(),
                (record, appendTimeMillis) -> new ConsumedRecord(
                        claim.partition(),
                        claim.groupId(),
                        claim.token(),
                        appendTimeMillis,
                        record,
                        originOf(record.generation())));
        if (doubt.isPresent() && !records.isEmpty()) {
            settle(doubt.get(), feed, records.get(0));
            return;
        }
        noteGenerations(records);
        decoded.addAll(records);
        Obstacle obstacle = idle && decoded.isEmpty() ? feed.obstacle().orElse(null) : null;
        if (obstacle instanceof Obstacle.Missing missing) {
            gap = Optional.of(missing.gap());
            feed.pass();
        } else if (obstacle instanceof Obstacle.Failed failed) {
            onFailure(feed, failed.error());
        } else if (idle
                && decoded.isEmpty()
                && doubt.isEmpty()
                && claim.passFinalHole(feed.position(), feed.holeGeneration() > 0)) {
            claim.generations().extendTo(feed.position(), feed.holeGeneration());
        }
    }

    /** A group that goes on across a break is not told, so its handler must not trust an older checkpoint. */
    private Origin originOf(long generation) {
        return commitGeneration.isPresent() && Generations.haveBreakBetween(commitGeneration.getAsLong(), generation)
                ? new Origin(origin.offset(), false, true, origin.mayBeStart())
                : origin;
    }

    private void settle(Doubt open, PartitionFeed feed, ConsumedRecord record) {
        long checkpoint = open.checkpoint();
        if (Generations.haveBreakBetween(open.generation(), record.received().generation())) {
            reportBreak(feed, checkpoint, open.firstOffset().orElse(record.offset()));
        } else if (record.offset() >= checkpoint - 1) {
            beginAtCheckpoint(checkpoint, 0);
        } else {
            doubt = Optional.of(new Doubt(checkpoint, open.generation(), OptionalLong.of(record.offset() + 1)));
            refetch(0);
        }
    }

    private void reportBreak(PartitionFeed feed, long checkpoint, long firstOffset) {
        TopicPartition name = claim.partition();
        String message = "the checkpoint of " + name + " is at offset " + checkpoint + " and has no generation, but the"
                + " records from offset " + firstOffset + " on may have been appended after a recovery or a restore;"
                + " seek to that offset, or to the checkpoint if they are processed";
        Map<String, String> metadata = Map.of(
                "next_offset", Long.toString(firstOffset),
                "topic", name.topic(),
                "partition", Integer.toString(name.partition()));
        onFailure(
                feed,
                new QuorateException(
                        Kind.HISTORY_CHANGED.name(), message, false, Outcome.NOT_APPLIED, null, metadata, null));
    }

    private void noteGenerations(List<ConsumedRecord> records) {
        int first = 0;
        for (int end = 1; end <= records.size(); end++) {
            long generation = records.get(first).received().generation();
            if (end == records.size() || records.get(end).received().generation() != generation) {
                claim.generations()
                        .note(records.get(first).offset(), records.get(end - 1).offset() + 1, generation);
                first = end;
            }
        }
    }

    private void onFailure(PartitionFeed feed, QuorateException error) {
        if (error.kind() == Kind.TRIMMED && error.lowWatermark().orElse(0) > feed.position() && !error.isRetriable()) {
            gap = Optional.of(new Gap.Trimmed(
                    claim.partition(), feed.position(), error.lowWatermark().getAsLong()));
            stopFetching();
            return;
        }
        historyChanged |= error.kind() == Kind.HISTORY_CHANGED;
        deletesMissed |= error.kind() == Kind.DELETES_MISSED;
        fetch.orElseThrow().noteTrouble(error);
        if (error.isRetriable()) {
            feed.pass();
            return;
        }
        refetch(Fetch.RETRY_NANOS);
        // The assigner ends the claim if the topic has really gone.
        if (!Claim.GONE.contains(error.kind())) {
            throw error;
        }
    }

    private List<ConsumedRecord> deliver(int maxRecords) {
        gap.ifPresent(this::offer);
        List<ConsumedRecord> records = new ArrayList<>(Math.min(maxRecords, decoded.size()));
        while (records.size() < maxRecords && !decoded.isEmpty()) {
            records.add(decoded.remove());
        }
        return records;
    }

    private void offer(Gap found) {
        if (doubt.isEmpty()) {
            parts.config().gapHandler().onGap(found);
            if (gap.isPresent() && found instanceof Gap.Recreated) {
                onRecreated.run();
            }
        } else if (found.nextOffset() >= doubt.get().checkpoint()) {
            // No record is left before the checkpoint. The rest of the gap is found again from there.
            beginAtCheckpoint(doubt.get().checkpoint(), 0);
        }
        // The gap is gone if the handler has sought another position.
        if (gap.isPresent()) {
            gap = Optional.empty();
            claim.moveTo(found.nextOffset());
            if (fetch.isEmpty()) {
                refetch(0);
            }
        }
    }

    private void planNextTurn(long nowNanos) {
        if (!keepsTurn) {
            turnSinceNanos = nowNanos;
        } else if (decoded.isEmpty() && nowNanos - turnSinceNanos > LONGEST_TURN_NANOS) {
            feed().ifPresent(PartitionFeed::leaveBatch);
        }
        keepsTurn = !decoded.isEmpty()
                || feed().filter(PartitionFeed::isWithinBatch).isPresent();
        if (keepsTurn) {
            parts.inbox().turns().addFirst(this);
        } else if (gap.isPresent() || feed().filter(PartitionFeed::hasNews).isPresent()) {
            askForTurn();
        }
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
        stopFetching();
    }
}
