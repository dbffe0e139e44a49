/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.internal.checkpoint.Generations;

/**
 * A checkpoint with the generation of the record before it. A recovery or a restore from a backup may lose
 * records, and only the generation tells a program that it has processed some of those.
 *
 * @param lastGeneration 0 if unknown
 */
public record StoredCheckpoint(Checkpoint checkpoint, long lastGeneration) {
    public StoredCheckpoint {
        requireNonNull(checkpoint, "checkpoint");
        if (lastGeneration < 0) {
            throw new IllegalArgumentException("lastGeneration is " + lastGeneration + "; use 0 if it is unknown");
        }
    }

    /**
     * As {@link Checkpoint#covers}, but false for a newer record that has got the offset of a lost one. A restore can
     * give such records a lower generation than the lost ones had, so that they look like those between two breaks.
     * {@linkplain ConsumedRecord.Origin#afterChangedHistory After a changed history}, the answer is false for both.
     */
    public boolean covers(ConsumedRecord record) {
        boolean isNewer = lastGeneration != 0 && record.received().generation() > lastGeneration;
        boolean mayBeNewer = isFarAbove(record) && (record.origin().afterChangedHistory() || endsWith(record));
        return checkpoint.covers(record) && !(isSameTopic(record) && (isNewer || mayBeNewer));
    }

    /** Whether the record lies before this checkpoint, and the generations do not tell if it is processed. */
    boolean isUnsureOf(ConsumedRecord record) {
        return checkpoint.covers(record)
                && isSameTopic(record)
                && (lastGeneration == 0
                        ? Generations.haveBreakBetween(0, record.received().generation())
                        : isFarAbove(record));
    }

    /** Whether the record has the offset that {@link #lastGeneration} is about. */
    boolean endsWith(ConsumedRecord record) {
        return record.offset() == checkpoint.nextOffset() - 1;
    }

    /** No election explains a difference at the very record that {@link #lastGeneration} is about. */
    private boolean isFarAbove(ConsumedRecord record) {
        long generation = record.received().generation();
        return endsWith(record)
                ? Generations.haveBreakBetween(0, generation) && generation < lastGeneration
                : Generations.mayBeOfOtherHistories(generation, lastGeneration);
    }

    private boolean isSameTopic(ConsumedRecord record) {
        return checkpoint.groupId() == 0 || checkpoint.groupId() == record.groupId();
    }
}
