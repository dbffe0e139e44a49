/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static java.util.Objects.requireNonNull;

import io.quorate.raft.log.Payload;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The history of one batch of a client. All attempts carry the same records, in either version of the format. No two
 * batches of a run have the same bytes.
 */
public final class SentBatch {
    private static final long NONE = -1;

    private final String writer;
    private final long groupId;
    private final Payload bytes;
    private final long producerId;
    private final long baseSequence;
    private final int recordCount;
    private final long acknowledgedBefore;
    /** The same batch in version 2; null if its writer knows only version 1. */
    private @Nullable Payload version2;

    private OptionalLong expectedOffset = OptionalLong.empty();
    private Optional<SentTransaction> transaction = Optional.empty();
    private int attemptsOpen;
    private long committedIndex = NONE;
    private long acknowledgedOffset = NONE;

    /** @param acknowledgedBefore the end of the group's acknowledged records before the first attempt */
    SentBatch(
            String writer,
            long groupId,
            Payload bytes,
            long producerId,
            long baseSequence,
            int recordCount,
            long acknowledgedBefore) {
        this.writer = writer;
        this.groupId = groupId;
        this.bytes = bytes;
        this.producerId = producerId;
        this.baseSequence = baseSequence;
        this.recordCount = recordCount;
        this.acknowledgedBefore = acknowledgedBefore;
    }

    public long groupId() {
        return groupId;
    }

    public Payload bytes() {
        return bytes;
    }

    /** A copy of the bytes for one attempt. The node takes ownership of it. */
    public Payload copy(boolean asVersion2) {
        return Payload.wrap((asVersion2 ? requireNonNull(version2) : bytes).toByteArray());
    }

    void addVersion2(Payload encoded) {
        version2 = encoded;
    }

    boolean isEncodedAs(Payload encoded) {
        return encoded.equals(bytes) || (version2 != null && encoded.equals(version2));
    }

    /** Makes the batch conditional. Call before its first attempt. */
    public void expectOffset(long offset) {
        expectedOffset = OptionalLong.of(offset);
    }

    public OptionalLong expectedOffset() {
        return expectedOffset;
    }

    void joins(SentTransaction whole) {
        transaction = Optional.of(whole);
    }

    Optional<SentTransaction> transaction() {
        return transaction;
    }

    public int recordCount() {
        return recordCount;
    }

    public boolean isAcknowledged() {
        return acknowledgedOffset != NONE;
    }

    boolean isCommitted() {
        return committedIndex != NONE;
    }

    void attempted() {
        attemptsOpen++;
    }

    void attemptRefused() {
        attemptsOpen--;
    }

    /** Whether any attempt was not refused. Such an attempt may append the batch at any time. */
    boolean mayStillHappen() {
        return attemptsOpen > 0;
    }

    void committedAt(long index) {
        committedIndex = index;
    }

    void acknowledgedAt(long offset) {
        acknowledgedOffset = offset;
    }

    public long acknowledgedOffset() {
        return acknowledgedOffset;
    }

    long acknowledgedBefore() {
        return acknowledgedBefore;
    }

    boolean isIdempotent() {
        return producerId != 0;
    }

    long producerId() {
        return producerId;
    }

    long baseSequence() {
        return baseSequence;
    }

    long nextSequence() {
        return baseSequence + recordCount;
    }

    @Override
    public String toString() {
        return "batch of " + writer + " to group " + groupId + ", sequence " + baseSequence + " to "
                + (nextSequence() - 1);
    }
}
