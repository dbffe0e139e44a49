/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.Result;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Stores the offsets that a link copies from its source, or a restore from the archive. Other services of the node get it from {@code
 * ConsumerGroups.copiedOffsets()}; clients cannot reach it. Event loop only.
 *
 * <p>A group is <i>purely a copy</i> until a client joins it or changes its offsets. Such a group is <i>held</i> while it
 * has an offset in a linked topic: its clients must wait, and nothing of it expires.
 */
public interface CopiedOffsets {
    /**
     * Puts copies in order.
     *
     * @param term the term of the registry's leader that made the copy
     * @param round rises within a term
     */
    record Stamp(long term, long round) {
        /**
         * Marks the archived offsets of a topic that is being restored. Any group takes them, also one with members, and is not held.
         * They replace no offset. No leader has the term 0.
         */
        public static final Stamp OF_RESTORE = new Stamp(0, 0);

        public boolean isBefore(Stamp other) {
            return term != other.term ? term < other.term : round < other.round;
        }
    }

    /**
     * @param groupId the id of the partition's Raft group in this cluster
     * @param offset the next offset to read
     */
    record Offset(String topic, int partition, long groupId, long offset, String metadata) {}

    /** @param dropped the group ids of the partitions whose offsets go */
    record Copy(String group, List<Offset> offsets, List<Long> dropped) {
        public Copy(String group, List<Offset> offsets) {
            this(group, offsets, List.of());
        }
    }

    /** @param partitions the group ids of those in which it has an offset */
    record Held(String group, List<Long> partitions) {}

    /** Lists the held groups of all coordinators, with every copy that was answered before. Any node may call it. */
    void listHeld(Consumer<Result<List<Held>>> answer);

    /**
     * Sets or drops the offsets that the copies name, and leaves the others. Any node may call it. It answers once, for every
     * group, after the commits. A refusal may have left a part of the offsets stored; repeating a copy does no harm.
     * A deletion of the group or a break in a partition may undo a copy, so send all offsets before a promotion.
     *
     * <p>A group refuses as FENCED if it has a higher stamp, and as GROUP_CONFLICT if clients have used it here. But a copy
     * without offsets and drops takes such a group with the offsets that it has, unless it has members or an open transaction.
     */
    void copy(Stamp stamp, List<Copy> copies, Consumer<Map<String, Result<Boolean>>> answer);

    /**
     * Call it when the node starts. Until then this node ends the hold of no group.
     *
     * @param isLinkedTopic a live view of this node's registry; true until the topic's promotion has finished
     */
    void holdWhile(Predicate<String> isLinkedTopic);
}
