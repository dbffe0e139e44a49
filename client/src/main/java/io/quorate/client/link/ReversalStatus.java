/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** How far a reversal is. */
public final class ReversalStatus {
    /** A topic of the source that may have records which the link has not copied. */
    public static final class Uncopied {
        private final String name;
        private final long groupId;
        private final long fence;
        private final boolean mayStay;
        private final List<Range> partitions;

        public Uncopied(String name, long groupId, long fence, boolean mayStay, List<Range> partitions) {
            this.name = name;
            this.groupId = groupId;
            this.fence = fence;
            this.mayStay = mayStay;
            this.partitions = List.copyOf(partitions);
        }

        public String name() {
            return name;
        }

        /** That of partition 0 at the source. */
        public long groupId() {
            return groupId;
        }

        /** The number of the topic's fence. A later fence has another. */
        public long fence() {
            return fence;
        }

        /** Whether the records lie in the hole of a forced promotion, and the topic is not compacted. */
        public boolean mayStay() {
            return mayStay;
        }

        /** By number. */
        public List<Range> partitions() {
            return partitions;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Uncopied that
                    && name.equals(that.name)
                    && groupId == that.groupId
                    && fence == that.fence
                    && mayStay == that.mayStay
                    && partitions.equals(that.partitions);
        }

        @Override
        public int hashCode() {
            return Objects.hash(name, groupId, fence, mayStay, partitions);
        }
    }

    /** The offsets of a partition that are not copied. */
    public static final class Range {
        private final long fromOffset;
        private final long nextOffset;

        public Range(long fromOffset, long nextOffset) {
            this.fromOffset = fromOffset;
            this.nextOffset = nextOffset;
        }

        /** The record before it was the last to be copied. If that is not the same on both sides, earlier ones may differ too. */
        public long fromOffset() {
            return fromOffset;
        }

        /** The end of the partition at the source. */
        public long nextOffset() {
            return nextOffset;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Range that && fromOffset == that.fromOffset && nextOffset == that.nextOffset;
        }

        @Override
        public int hashCode() {
            return Objects.hash(fromOffset, nextOffset);
        }
    }

    private final List<String> obstacles;
    private final List<Uncopied> uncopied;
    private final boolean done;

    public ReversalStatus(List<String> obstacles, List<Uncopied> uncopied, boolean done) {
        this.obstacles = List.copyOf(obstacles);
        this.uncopied = List.copyOf(uncopied);
        this.done = done;
    }

    /** Each names its cure. */
    public List<String> obstacles() {
        return obstacles;
    }

    /**
     * The reversal waits for these topics. Save their records. Then name each in {@link Reversal#withKept}, or give it to {@link
     * Links#deleteUncopied} of the source.
     */
    public List<Uncopied> uncopied() {
        return uncopied;
    }

    /** Whether this cluster takes the writes, and the former source copies it. */
    public boolean done() {
        return done;
    }
}
