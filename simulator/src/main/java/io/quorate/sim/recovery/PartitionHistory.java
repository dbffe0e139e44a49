/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * All that one partition has told its clients, in all its lives. A life ends at a break: a recovery, a restore or a lost
 * journal. Every batch has one record.
 */
final class PartitionHistory {
    private record Name(long offset, long generation) {}

    private final TopicPartition partition;
    private final Map<Name, Payload> named = new LinkedHashMap<>();

    /** By offset: the records that any replica has acknowledged or served in this life. */
    private final SortedMap<Long, Payload> served = new TreeMap<>();

    /** The offsets that earlier lives have served. */
    private final Set<Long> servedEarlier = new TreeSet<>();
    /** By offset: the acknowledged records that this life must have. */
    private final SortedMap<Long, Payload> promised = new TreeMap<>();

    /** The generations in which each batch was served, in any life. 0 stands for one that the answer has not named. */
    private final Map<Payload, Set<Long>> generations = new LinkedHashMap<>();

    /** By offset: the moments at which the writer has sent the records that it has appended in this life. */
    private final Map<Long, Long> sentMoments = new TreeMap<>();

    /** The records of the transactions that this life has committed, until a record follows their commit in the log. */
    private final List<Payload> lastCommitted = new ArrayList<>();

    /** For a record of a committed transaction, the first one that surely follows the commit. */
    private final Map<Payload, Payload> afterCommit = new LinkedHashMap<>();

    private int life;

    /** The life that began with a restore from the archive; -1 if none has. */
    private int restoredLife = -1;

    private long trimmedBelow;
    private boolean isDamaged;

    PartitionHistory(TopicPartition partition) {
        this.partition = partition;
    }

    /** This partition was restored from the source, at a time when that had promised these records. */
    void inherit(PartitionHistory source, SortedMap<Long, Payload> records) {
        trimmedBelow = source.trimmedBelow;
        isDamaged = source.isDamaged;
        records.forEach((offset, batch) -> onAcknowledged(offset, 0, batch));
    }

    /** @param generation 0 for a duplicate, whose answer does not name the generation of the record */
    void onAcknowledged(long offset, long generation, Payload batch) {
        onServed(offset, generation, batch);
        promised.put(offset, batch);
    }

    /** A request has appended a record, and has not found it as a duplicate. */
    void onAppended(long offset, long sentMoment) {
        Violation.require(
                !servedEarlier.contains(offset),
                Invariant.ONE_RECORD_AT_AN_OFFSET,
                "%s gives a new record the offset %d, which it has served before a break",
                partition,
                offset);
        sentMoments.put(offset, sentMoment);
    }

    /** The moment at which the record at this offset was sent; 0 unless the writer has appended it in this life. */
    long sentMoment(long offset) {
        return sentMoments.getOrDefault(offset, 0L);
    }

    /** Whether this life has this very record, and not a retry of its batch that got the same offset in another generation. */
    boolean hasInSameGeneration(StoredBatch entry) {
        return hasServed(entry) && Set.of(entry.generation()).equals(generations.get(entry.payload()));
    }

    void onCommitted(Payload batch) {
        lastCommitted.add(batch);
    }

    /** Call it before a batch is sent, and the result once that request has appended it. */
    Runnable beforeAppend(Payload batch) {
        List<Payload> committed = List.copyOf(lastCommitted);
        return () -> {
            committed.forEach(record -> afterCommit.putIfAbsent(record, batch));
            lastCommitted.removeAll(committed);
        };
    }

    boolean keepsCommitOf(Payload batch) {
        return afterCommit.containsKey(batch) && promised.containsValue(afterCommit.get(batch));
    }

    /** Whether a replica has served this record in this life. */
    boolean hasServed(StoredBatch entry) {
        return Objects.equals(entry.payload(), served.get(entry.baseOffset()));
    }

    /** Counts the breaks. */
    int life() {
        return life;
    }

    void onBreakKeptTransactions() {
        restoredLife = life;
    }

    /** Whether only a restore from the archive has come since that life. */
    boolean isRestoredFrom(int earlierLife) {
        return life == restoredLife && life == earlierLife + 1;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    void onRead(StoredBatch entry) {
        if (KeyedRecords.isLoss(entry)) {
            Violation.require(
                    isDamaged, Invariant.GIVEN_UP_ONLY_WHEN_LOST, "%s has given up records without damage", partition);
        } else {
            onServed(entry.baseOffset(), entry.generation(), entry.payload());
        }
    }

    private void onServed(long offset, long generation, Payload batch) {
        if (generation != 0 || !served.containsKey(offset)) {
            generations.computeIfAbsent(batch, first -> new TreeSet<>()).add(generation);
        }
        Violation.require(
                served.computeIfAbsent(offset, first -> batch).equals(batch),
                Invariant.ONE_RECORD_AT_AN_OFFSET,
                "%s has served two records at offset %d, the second in generation %d",
                partition,
                offset,
                generation);
        Violation.require(
                generation == 0
                        || named.computeIfAbsent(new Name(offset, generation), first -> batch)
                                .equals(batch),
                Invariant.GENERATION_NAMES_ONE_RECORD,
                "%s has had two records at offset %d in generation %d",
                partition,
                offset,
                generation);
    }

    /** From now on, empty records may take the place of lost ones. */
    void onDamage() {
        isDamaged = true;
    }

    void onTrimAsked(long offset) {
        trimmedBelow = Math.max(trimmedBelow, offset);
    }

    long trimmedBelow() {
        return trimmedBelow;
    }

    /** The offset after the last record that was served in this life. */
    long end() {
        return served.isEmpty() ? 0 : served.lastKey() + 1;
    }

    /** The offset below which half of the served records lie. Half of the end would mostly lie in the hole of a break. */
    long middle() {
        return served.keySet().stream().skip(served.size() / 2).findFirst().orElse(0L);
    }

    /** Returns a copy. */
    SortedMap<Long, Payload> promised() {
        return new TreeMap<>(promised);
    }

    /** Begins a life that must have only these records. */
    void goBackTo(SortedMap<Long, Payload> kept) {
        life++;
        servedEarlier.addAll(served.keySet());
        sentMoments.clear();
        lastCommitted.clear();
        promised.clear();
        promised.putAll(kept);
        served.clear();
        served.putAll(kept);
    }

    /**
     * Begins a life with the records for which the plan vouches. Returns the number of the others.
     *
     * @param chosen the records of the log that the plan keeps, as far as they are known. They stay promised. A deposed
     *     leader may have an earlier attempt at the same offset, which lacks the entries before the acknowledged one
     */
    int giveUp(Plan.Group planned, List<StoredBatch> chosen) {
        int before = promised.size();
        SortedMap<Long, Payload> kept = promised();
        if (planned.verdict() != Plan.Verdict.COMPLETE) {
            Set<Long> offsets = new TreeSet<>();
            chosen.stream().filter(this::hasInSameGeneration).forEach(entry -> offsets.add(entry.baseOffset()));
            kept.tailMap(planned.safeOffset()).keySet().retainAll(offsets);
        }
        goBackTo(kept);
        return before - promised.size();
    }

    /**
     * The log must have all acknowledged records, unless they are compacted.
     *
     * @param before the promised records from before the log was read
     * @param horizon of the replica that has served the log
     */
    void checkKept(SortedMap<Long, Payload> before, List<StoredBatch> log, long horizon) {
        SortedMap<Long, StoredBatch> stored = new TreeMap<>();
        log.forEach(entry -> stored.put(entry.baseOffset(), entry));
        // The records that it has are compared when they are read.
        before.tailMap(trimmedBelow)
                .forEach((offset, batch) -> Violation.require(
                        stored.containsKey(offset) || KeyedRecords.mayBeGone(offset, batch, log, horizon),
                        Invariant.ACKNOWLEDGED_IS_IN_LOG,
                        "%s lacks the record that was acknowledged at offset %d",
                        partition,
                        offset));
    }
}
