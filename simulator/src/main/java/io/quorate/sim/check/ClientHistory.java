/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;
import static java.util.Objects.requireNonNull;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Refusal;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Compares the clients' batches and their answers with the log. Each batch ends as acknowledged, refused (surely not
 * appended) or unknown. Only an unknown one may appear in the log without an acknowledgement.
 */
public final class ClientHistory {
    private record Sequences(long groupId, long producerId, int epoch) {}

    private final Map<Payload, SentBatch> batches = new LinkedHashMap<>();
    private final Map<Sequences, Long> nextSequences = new HashMap<>();
    private final Map<Long, Long> acknowledgedUpTo = new HashMap<>();

    /** By producer id. */
    private final Map<Long, Integer> newestEpochs = new HashMap<>();

    private final Set<SentBatch> coldRetries = new LinkedHashSet<>();

    private long acknowledged;
    private long duplicates;

    /** Registers a new batch before it is sent. */
    public SentBatch create(
            String writer, long groupId, Payload bytes, long producerId, long baseSequence, int recordCount) {
        SentBatch batch =
                new SentBatch(writer, groupId, bytes, producerId, baseSequence, recordCount, acknowledgedUpTo(groupId));
        SentBatch twin = batches.putIfAbsent(bytes, batch);
        if (twin != null) {
            throw new IllegalStateException(batch + " has the same bytes as " + twin);
        }
        return batch;
    }

    /** Registers the bytes that the batch has in version 2. */
    public void addVersion2(SentBatch batch, Payload bytes) {
        batch.addVersion2(bytes);
        batches.put(bytes, batch);
    }

    /** Notes an attempt to append the batch. */
    public void onAttempt(SentBatch batch) {
        batch.attempted();
    }

    /** Notes that one attempt surely did not append the batch. */
    public void onRefused(SentBatch batch) {
        batch.attemptRefused();
    }

    /** Notes the refusal of a batch that its writer sends again until it is decided. */
    public void onRefused(SentBatch batch, Refusal refusal) {
        onRefused(batch);
        if (refusal.reason() == Refusal.Reason.ARCHIVE_UNAVAILABLE && batch.isCommitted()) {
            coldRetries.add(batch);
        }
    }

    /** Whether a retry waits to be compared with an original that is only in the bucket. No other append may need that. */
    public boolean awaitsBucket() {
        return !coldRetries.isEmpty();
    }

    /** Whether the records in the entry came from a writer that may send them again. */
    public boolean isIdempotent(LogEntry entry) {
        return requireNonNull(batches.get(entry.payload()), "no client sent the entry")
                .isIdempotent();
    }

    /** Checks that a client sent the entry's batch to this group, and returns the batch. */
    SentBatch requireMeantFor(long groupId, LogEntry entry) {
        SentBatch batch = batches.get(entry.payload());
        if (batch == null || batch.groupId() != groupId) {
            throw Violation.of(
                    Invariant.NOTHING_FROM_NOWHERE,
                    "%s of group %d was never sent to that group: %s",
                    entry,
                    groupId,
                    batch);
        }
        return batch;
    }

    /** Checks a batch when the first replica applies it, and returns it. */
    SentBatch onCommitted(long groupId, LogEntry entry) {
        SentBatch batch = requireMeantFor(groupId, entry);
        require(!batch.isCommitted(), Invariant.EXACTLY_ONCE, "%s is committed again as %s", batch, entry);
        require(
                batch.mayStillHappen(),
                Invariant.REFUSED_IS_NOT_IN_LOG,
                "%s is committed as %s, but each attempt was refused",
                batch,
                entry);
        long expected = batch.expectedOffset().orElse(entry.baseOffset());
        require(
                expected == entry.baseOffset(),
                Invariant.CONDITION_HOLDS,
                "%s expects offset %d, and is committed as %s",
                batch,
                expected,
                entry);
        batch.committedAt(entry.index());
        if (batch.isIdempotent()) {
            int epoch =
                    batch.transaction().map(whole -> whole.producer().epoch()).orElse(0);
            Sequences key = new Sequences(groupId, batch.producerId(), epoch);
            long next = nextSequences.getOrDefault(key, 0L);
            require(
                    batch.baseSequence() == next,
                    Invariant.EXACTLY_ONCE,
                    "%s is committed as %s, but the producer's next sequence is %d",
                    batch,
                    entry,
                    next);
            nextSequences.put(key, batch.nextSequence());
        }
        return batch;
    }

    /** A coordinator has answered with this epoch. No transaction of an older one may commit from now on. */
    public void onEpoch(ProducerEpoch given) {
        newestEpochs.merge(given.id(), given.epoch(), Math::max);
    }

    boolean isFenced(ProducerEpoch producer) {
        return producer.epoch() < newestEpochs.getOrDefault(producer.id(), 0);
    }

    /** Checks a node's answer that the batch is committed. */
    void onAcknowledged(SentBatch batch, LogEntry entry, long generation, boolean duplicate) {
        coldRetries.remove(batch);
        long offset = entry.baseOffset();
        if (batch.isAcknowledged()) {
            require(
                    batch.acknowledgedOffset() == offset,
                    Invariant.DUPLICATE_NAMES_ORIGINAL_OFFSET,
                    "%s was acknowledged at offset %d and now at %d",
                    batch,
                    batch.acknowledgedOffset(),
                    offset);
            duplicates++;
        } else {
            require(
                    offset >= batch.acknowledgedBefore(),
                    Invariant.REAL_TIME_ORDER,
                    "%s was sent when everything up to offset %d was acknowledged, and is acknowledged at %d",
                    batch,
                    batch.acknowledgedBefore(),
                    offset);
            acknowledged++;
        }
        require(
                duplicate ? generation >= entry.term() : generation == entry.term(),
                Invariant.ACKNOWLEDGED_IN_ITS_GENERATION,
                "%s is acknowledged in generation %d (duplicate: %s), and is in the log as %s",
                batch,
                generation,
                duplicate,
                entry);
        batch.acknowledgedAt(offset);
        acknowledgedUpTo.merge(batch.groupId(), entry.nextOffset(), Math::max);
    }

    /**
     * Checks a node's answer that the log ends at {@code actual}, and not where the batch expects.
     *
     * @param endBefore the end of the committed log when the attempt reached the node
     * @param endNow the end of the committed log now
     */
    public void onConflict(SentBatch batch, long actual, long endBefore, long endNow) {
        require(!batch.isCommitted(), Invariant.CONFLICT_IS_TRUE, "%s is in the log, and gets a conflict", batch);
        long expected = batch.expectedOffset().orElse(actual);
        require(
                actual != expected && endBefore <= actual && actual <= endNow,
                Invariant.CONFLICT_IS_TRUE,
                "%s expects offset %d and conflicts with %d, but the end of the committed log went from %d to %d",
                batch,
                expected,
                actual,
                endBefore,
                endNow);
    }

    /** The offset after the last acknowledged record of the group. */
    public long acknowledgedUpTo(long groupId) {
        return acknowledgedUpTo.getOrDefault(groupId, 0L);
    }

    public long acknowledged() {
        return acknowledged;
    }

    public long duplicates() {
        return duplicates;
    }
}
