/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.link;

import io.quorate.node.api.StoredBatch;
import java.util.List;
import java.util.Optional;

/**
 * A request of a link to a partition's leader. The steps take effect in the order of the log, so none overtakes an append.
 *
 * <pre>
 *   never linked ──Follow──► following ──Release──► released
 *                   Copy, Pass, Trim, Halt  ◄──Follow── (with a higher number)
 * </pre>
 *
 * <p>A step with a number is refused as CHANGE_REFUSED unless the partition follows that attachment. {@link Follow} and
 * {@link Release} may be repeated, and then change nothing.
 */
public sealed interface LinkStep {
    /** Changes nothing. */
    record Look() implements LinkStep {}

    /**
     * From here on only this attachment appends. It is refused if the partition has had a higher number.
     *
     * @param recordsEnd after a reversal: the offset after the last record that the source is known to have too
     * @param nextOffset the source has no record between the two offsets. A log that ends there gets a hole up to this one
     */
    record Follow(long number, String sourceTopicId, long recordsEnd, long nextOffset) implements LinkStep {
        public Follow(long number, String sourceTopicId) {
            this(number, sourceTopicId, 0, 0);
        }
    }

    /**
     * Appends pieces of the source. Each offset between them that has no record becomes a hole. It is refused as OFFSET_CONFLICT
     * unless the log, with its proposed entries, ends at {@code expectedNextOffset}. A halted partition refuses it. After
     * any refusal the first pieces may be in the log.
     */
    record Copy(long number, long expectedNextOffset, List<Piece> pieces) implements LinkStep {}

    /**
     * The source up to an offset.
     *
     * @param epoch the source's leader epoch of the last offset
     * @param batch has no producer, and lies between the last piece and {@code nextOffset}. Empty in place of a marker or of aborted
     *     records. Its generation means nothing. Its append time is the source's {@code LogAppendTime}, or 0 for the time of the copy
     */
    record Piece(int epoch, long nextOffset, Optional<StoredBatch> batch) {}

    /**
     * Goes on at the start of the source, if that lies beyond the end of the log. The offsets between become a hole, and the epoch
     * is unknown. They count as missed unless the log has had no offset yet.
     */
    record Pass(long number, long offset) implements LinkStep {}

    /** Like {@link Pass}, and deletes the records below that start. */
    record Trim(long number, long offset) implements LinkStep {}

    /** Ends the copying for good, and keeps all records. */
    record Halt(long number, String reason) implements LinkStep {}

    /**
     * Lets producers append. If the log ends before this offset, the offsets between become a hole. A partition that has never
     * followed takes it too, because a recovery may have lost its whole log.
     */
    record Release(long number, long offset) implements LinkStep {}
}
