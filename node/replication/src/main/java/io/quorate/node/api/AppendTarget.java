/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.raft.log.Payload;
import java.util.OptionalLong;

/** Takes appends for one partition, during one generation in which this node leads it. Event loop only. */
public interface AppendTarget {
    /**
     * The base sequence that marks a batch whose producer id comes from an idempotency key. It stands for sequence 0.
     * Released readers reject any other mark in a batch. It fits both versions, and is prime, so that a producer's
     * batches rarely begin there.
     */
    long KEY_SEQUENCE = 2_000_000_003;

    /** Like {@link #KEY_SEQUENCE}, for a key whose time the partition's state keeps. It is the next prime. */
    long DATED_KEY_SEQUENCE = 2_000_000_011;

    /** A partition refuses new keys rather than forget a dated one that is younger than this. */
    long KEY_LIFE_MILLIS = 600_000;

    /** The leader's generation when the target was opened. */
    long generation();

    /** Returns a lower bound for the offsets of batches that are appended through this target. */
    long nextOffset();

    /** The first offset that is kept now. */
    long lowWatermark();

    /** The settings of the topic, as they are in effect now. */
    TopicSettings settings();

    /** Whether this node still leads in that generation. */
    boolean isLed();

    /** Whether the node's disk gets large rounds of writes, and has no headroom. */
    default boolean isDiskBusy() {
        return false;
    }

    /** Appends a batch that is sent for the first time, without a condition. */
    default void append(Payload batch, AppendListener listener) {
        append(batch, OptionalLong.empty(), listener);
    }

    /** Appends a batch without a condition. */
    default void append(Payload batch, OptionalLong triedSince, AppendListener listener) {
        append(batch, triedSince, OptionalLong.empty(), listener);
    }

    /** Appends a batch that the partition must verify. */
    default void append(
            Payload batch, OptionalLong triedSince, OptionalLong expectedNextOffset, AppendListener listener) {
        append(batch, false, triedSince, expectedNextOffset, listener);
    }

    /**
     * Appends one encoded batch and takes ownership of its bytes. After the generation has ended, it refuses with
     * LEADERSHIP_LOST or NOT_LEADER. The listeners of one target are called in the order of their appends.
     *
     * @param verified whether {@code BatchHeader.verify} has accepted these bytes in this process
     * @param triedSince for a retry: {@link #nextOffset} of the target that got the batch first, or a lower offset
     * @param expectedNextOffset the offset that the first record must get. If the log ends elsewhere, the batch is
     *     refused as OFFSET_CONFLICT and uses no sequence. A retry of a batch that is at this offset is a duplicate.
     */
    void append(
            Payload batch,
            boolean verified,
            OptionalLong triedSince,
            OptionalLong expectedNextOffset,
            AppendListener listener);
}
