/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import io.quorate.client.internal.net.Durations;
import java.time.Instant;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The part of a partition to read, and the replica to read it from.
 *
 * @param position      where to begin
 * @param untilOffset   stop before this offset
 * @param limit         stop after this many records; 0: no limit
 * @param follow        wait for further records, instead of ending at the high-water mark
 * @param consistency   which replicas may answer, and how current the answer is
 * @param preferredNode if several replicas may answer, the one on this node is asked first; without it, readers spread
 *                      over the replicas. A read that had to move to another node stays there as long as it can
 */
public record ReaderConfig(
        Position position,
        OptionalLong untilOffset,
        long limit,
        boolean follow,
        ReadConsistency consistency,
        OptionalInt preferredNode) {
    /** Where to begin. */
    public sealed interface Position {
        /** At the first offset that is still kept. */
        record Earliest() implements Position {}

        /** At the end of the log, as it is when the reader is opened. */
        record Latest() implements Position {}

        /** At this offset, which may be the next one to be written. */
        record Offset(long offset) implements Position {
            public Offset {
                if (offset < 0) {
                    throw new IllegalArgumentException("offset " + offset + " is negative");
                }
            }
        }

        /**
         * At the first record that was appended at this time or later, by the clock of its leader.
         *
         * <p>Later records can have an earlier time if the leader changed and the clock of the new one was behind.
         *
         * @param millis ms since 1970
         */
        record Since(long millis) implements Position {
            public Since {
                if (millis < 0) {
                    throw new IllegalArgumentException("the time " + millis + " ms is before 1970");
                }
            }
        }

        static Position since(Instant time) {
            return new Since(Durations.epochMillis(time));
        }

        static Position earliest() {
            return new Earliest();
        }

        static Position latest() {
            return new Latest();
        }

        static Position offset(long offset) {
            return new Offset(offset);
        }
    }

    public ReaderConfig {
        Objects.requireNonNull(position, "position");
        Objects.requireNonNull(consistency, "consistency");
        if (limit < 0 || untilOffset.orElse(0) < 0) {
            throw new IllegalArgumentException(
                    "limit is " + limit + ", untilOffset is " + untilOffset + "; neither may be negative");
        }
        if (preferredNode.isPresent() && consistency == ReadConsistency.LEADER) {
            throw new IllegalArgumentException("node " + preferredNode.getAsInt()
                    + " is preferred, but only the leader may answer; choose ANY_REPLICA or LOCAL");
        }
    }

    /** Reads from the leader. */
    public ReaderConfig(Position position, OptionalLong untilOffset, long limit, boolean follow) {
        this(position, untilOffset, limit, follow, ReadConsistency.LEADER, OptionalInt.empty());
    }

    /** Reads all records that are there now, from the leader. */
    public static ReaderConfig fromStart() {
        return new ReaderConfig(Position.earliest(), OptionalLong.empty(), 0, false);
    }

    /** The same read with another consistency, and no preferred node. */
    public ReaderConfig with(ReadConsistency other) {
        return new ReaderConfig(position, untilOffset, limit, follow, other, OptionalInt.empty());
    }

    /** The same read, from the replica on this node if it can answer. */
    public ReaderConfig preferring(int nodeId) {
        return new ReaderConfig(position, untilOffset, limit, follow, consistency, OptionalInt.of(nodeId));
    }

    public ReaderConfig withPosition(Position start) {
        return new ReaderConfig(start, untilOffset, limit, follow, consistency, preferredNode);
    }

    public ReaderConfig withUntilOffset(long offset) {
        return new ReaderConfig(position, OptionalLong.of(offset), limit, follow, consistency, preferredNode);
    }

    public ReaderConfig withLimit(long records) {
        return new ReaderConfig(position, untilOffset, records, follow, consistency, preferredNode);
    }

    public ReaderConfig withFollow(boolean waits) {
        return new ReaderConfig(position, untilOffset, limit, waits, consistency, preferredNode);
    }

    /** As {@link #with(ReadConsistency)}. */
    public ReaderConfig withConsistency(ReadConsistency other) {
        return with(other);
    }

    /** As {@link #preferring}. */
    public ReaderConfig withPreferredNode(int nodeId) {
        return preferring(nodeId);
    }
}
