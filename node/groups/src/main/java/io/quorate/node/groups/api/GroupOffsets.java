/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.Marks;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.Right;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The positions of a consumer group, and the requests that change them.
 *
 * @param generation 0 if there is no such group
 * @param partitions sorted by topic and partition
 */
public record GroupOffsets(long generation, List<Position> partitions) {
    public GroupOffsets {
        partitions = List.copyOf(partitions);
    }

    /** A sum without some partitions would look like progress, so it is empty if any lag is. */
    public static OptionalLong sumOfLags(Collection<OptionalLong> lags) {
        return lags.stream().anyMatch(OptionalLong::isEmpty)
                ? OptionalLong.empty()
                : OptionalLong.of(
                        lags.stream().mapToLong(OptionalLong::getAsLong).sum());
    }

    /**
     * The position of a group in one partition.
     *
     * @param nextOwner the member that waits for the partition; empty if none does
     * @param marks empty if they were not asked for, or the partition's leader did not answer
     */
    public record Position(
            TopicPartition partition,
            Optional<Committed> committed,
            Optional<Owner> owner,
            String nextOwner,
            Optional<Marks> marks) {
        /**
         * Returns how many kept records the group has not committed: all of them if it has no offset here. Empty without
         * marks. Descriptions and metrics all add up this number.
         */
        public OptionalLong lag() {
            if (marks.isEmpty()) {
                return OptionalLong.empty();
            }
            return OptionalLong.of(
                    lag(marks.get(), committed.map(Committed::offset).orElse(0L)));
        }

        public static long lag(Marks marks, long committed) {
            return marks.recordsFrom(committed);
        }

        public Position withMarks(Optional<Marks> found) {
            return new Position(partition, committed, owner, nextOwner, found);
        }
    }

    /**
     * @param offset the next offset to read
     * @param timeMillis the cluster's time of the commit
     */
    public record Committed(long offset, String text, long timeMillis) {}

    /**
     * @param generation the generation in which the member got the partition
     * @param revoking whether the member was told to give it up
     */
    public record Owner(String memberId, long generation, boolean revoking) {}

    /**
     * A request to store offsets.
     *
     * @param memberId empty for a group without members
     * @param sequence orders the commits of a member; with 0, offsets only rise
     */
    public record Commit(String group, String memberId, long sequence, List<Offset> offsets) {
        public Commit {
            offsets = List.copyOf(offsets);
        }
    }

    /**
     * @param generation the one in which the member got the partition; without a member, the group's or 0
     * @param lastGeneration the partition's, of the record before the offset; 0 if unknown
     */
    public record Offset(TopicPartition partition, long offset, long generation, String text, long lastGeneration) {
        public Offset(TopicPartition partition, long offset, long generation, String text) {
            this(partition, offset, generation, text, 0);
        }
    }

    /**
     * A request to move a group's offsets in topics that no member reads.
     *
     * @param generation the generation that the group must have; 0 matches any
     */
    public record Reset(String group, List<Target> targets, boolean dryRun, long generation) {
        public Reset {
            targets = List.copyOf(targets);
        }

        /** Replaces the refusal of a reset if it names a topic that is hidden from the caller. */
        public static Refusal visibleRefusal(Refusal refusal, Grant grant) {
            String topic = refusal.metadata().get("topic");
            return topic == null || grant.allows(Right.topic(Operation.DESCRIBE, topic))
                    ? refusal
                    : Refusal.of(
                                    refusal.reason(),
                                    "nothing was reset, because of a topic that you may not describe; name the topics")
                            .retryAfter(refusal.retryAfterMillis());
        }
    }

    /**
     * @param topic empty selects every topic for which the group has offsets
     * @param partition empty selects every partition
     * @param value the offset, or the time in ms since 1970; otherwise 0
     */
    public record Target(String topic, OptionalInt partition, To to, long value) {}

    public enum To {
        START,
        END,
        TIME,
        OFFSET
    }
}
