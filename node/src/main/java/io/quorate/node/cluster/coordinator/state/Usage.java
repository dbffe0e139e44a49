/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.state;

import io.quorate.node.api.Refusal;
import java.util.Optional;

/**
 * Counts the contents of one coordinator partition against its limits. The state machine checks the limits, so they are
 * the same on all nodes, and a change needs a feature level.
 */
public final class Usage {
    public static final int MAX_GROUPS = 1_250;
    public static final int MAX_MEMBERS = 2_500;
    public static final int MAX_MEMBERS_OF_GROUP = 1_000;
    public static final int MAX_OFFSETS = 16_000;
    public static final int MAX_OWNERS = 16_000;
    public static final int MAX_TEXT_BYTES = 8 << 20;

    /** The limit until the log has an entry of version 2. */
    static final int NARROW_TEXT_BYTES = 2 << 20;

    /** The memory of a string or an array without its contents. */
    static final int OBJECT_BYTES = 48;

    /** Whether the log has had an entry of version 2. */
    boolean isWide;

    int members;
    int offsets;
    int owners;
    long textBytes;

    Usage() {}

    /** Returns a bound for the size of a text, in memory and as UTF-8. */
    public static long bytesOf(String text) {
        if (text.isEmpty()) {
            return 0;
        }
        boolean ascii = text.chars().allMatch(character -> character < 0x80);
        return OBJECT_BYTES + (ascii ? 1L : 3L) * text.length();
    }

    Optional<Refusal> whyNoMember(Group group) {
        if (group.members().size() >= MAX_MEMBERS_OF_GROUP) {
            return Optional.of(GroupRefusals.groupFull(group.name()));
        }
        return exceeds(group, "members", members + 1, MAX_MEMBERS);
    }

    Optional<Refusal> whyNoOffsets(Group group, int more) {
        return exceeds(group, "offsets", offsets + more, MAX_OFFSETS);
    }

    Optional<Refusal> whyNoOwners(Group group, int more) {
        return exceeds(group, "assigned partitions", owners + more, MAX_OWNERS);
    }

    Optional<Refusal> whyNoText(Group group, long moreBytes) {
        return exceeds(group, "bytes of text", textBytes + moreBytes, isWide ? MAX_TEXT_BYTES : NARROW_TEXT_BYTES);
    }

    private static Optional<Refusal> exceeds(Group group, String things, long wanted, int limit) {
        return wanted > limit
                ? Optional.of(GroupRefusals.limit(group.name(), things, wanted, limit))
                : Optional.empty();
    }
}
