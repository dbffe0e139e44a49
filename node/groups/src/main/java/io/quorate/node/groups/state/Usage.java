/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.namespace.CopiedLimits;
import io.quorate.node.cluster.namespace.PrefixCounts;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Counts the contents of one coordinator partition against its limits. The state machine checks the limits, so they must
 * be the same on all replicas: an entry brings its {@link Capacity}, a command brings those of the
 * namespaces, and a change of the others needs a feature level.
 */
public final class Usage {
    public enum Limit {
        GROUPS("groups"),
        MEMBERS("members"),
        OFFSETS("offsets"),
        PENDING_OFFSETS("offsets in open transactions"),
        OWNED_PARTITIONS("assigned partitions"),
        TEXT("bytes of text");

        private final String things;

        Limit(String things) {
            this.things = things;
        }

        public String things() {
            return things;
        }

        private Optional<io.quorate.node.cluster.namespace.Limit> ofNamespace() {
            return switch (this) {
                case GROUPS -> Optional.of(io.quorate.node.cluster.namespace.Limit.GROUPS);
                case OFFSETS -> Optional.of(io.quorate.node.cluster.namespace.Limit.OFFSETS);
                default -> Optional.empty();
            };
        }
    }

    /** The limits that an entry of version 3 names for its commands. */
    public record Capacity(int groups, int offsets) {
        /** That of all earlier entries. */
        public static final Capacity SMALL = new Capacity(1_250, 16_000);

        /** The names of all groups must fit into one entry, and their list into one answer to a peer. */
        public static final Capacity LARGE = new Capacity(6_250, 160_000);
    }

    public static final int MAX_MEMBERS = 2_500;
    public static final int MAX_MEMBERS_OF_GROUP = 1_000;
    public static final int MAX_OWNERS = 16_000;
    public static final int MAX_TEXT_BYTES = 8 << 20;

    /** A staged offset takes ten times the memory of a committed one. The small capacity has never allowed more. */
    static final int MAX_STAGED = 16_000;

    /** The limit until the log has an entry of version 2. */
    static final int NARROW_TEXT_BYTES = 2 << 20;

    /** The memory of a string or an array without its contents. */
    static final int OBJECT_BYTES = 48;

    /** Whether the log has had an entry of version 2. */
    boolean isWide;

    /** That of the entry that is being applied. It is no part of the state. */
    Capacity capacity = Capacity.SMALL;

    /** The names of the groups that have staged offsets. */
    final SortedSet<String> staging = new TreeSet<>();

    /** The number of groups that a link holds. */
    int heldGroups;

    CopiedLimits copied = CopiedLimits.NONE;

    private final Map<Limit, PrefixCounts> held = new EnumMap<>(Limit.class);

    Usage() {
        for (Limit limit : Limit.values()) {
            held.put(limit, new PrefixCounts());
        }
    }

    public boolean hasHeldGroups() {
        return heldGroups > 0;
    }

    /** Returns a bound for the size of a text, in memory and as UTF-8. */
    public static long bytesOf(String text) {
        if (text.isEmpty()) {
            return 0;
        }
        int bits = 0;
        for (int at = 0; at < text.length(); at++) {
            bits |= text.charAt(at);
        }
        return OBJECT_BYTES + (bits < 0x80 ? 1L : 3L) * text.length();
    }

    public long of(Limit limit) {
        return holdings(limit).total();
    }

    /** Returns the live counts, for reading. */
    public PrefixCounts holdings(Limit limit) {
        return Objects.requireNonNull(held.get(limit));
    }

    public CopiedLimits copied() {
        return copied;
    }

    public int max(Limit limit, Capacity within) {
        return switch (limit) {
            case GROUPS -> within.groups();
            case MEMBERS -> MAX_MEMBERS;
            case OFFSETS -> within.offsets();
            case PENDING_OFFSETS -> MAX_STAGED;
            case OWNED_PARTITIONS -> MAX_OWNERS;
            case TEXT -> isWide ? MAX_TEXT_BYTES : NARROW_TEXT_BYTES;
        };
    }

    Optional<Refusal> whyNoMember(Group group) {
        if (group.members().size() >= MAX_MEMBERS_OF_GROUP) {
            return Optional.of(GroupRefusals.groupFull(group.name()));
        }
        return whyNo(Limit.MEMBERS, group.name(), 1);
    }

    /** A leader whose registry is behind names the small capacity, which may be exceeded. Stored offsets still move. */
    Optional<Refusal> whyNoOffsets(Group group, int more) {
        return more == 0 ? Optional.empty() : whyNo(Limit.OFFSETS, group.name(), more);
    }

    Optional<Refusal> whyNoOwners(Group group, int more) {
        return whyNo(Limit.OWNED_PARTITIONS, group.name(), more);
    }

    Optional<Refusal> whyNoText(Group group, long moreBytes) {
        return whyNo(Limit.TEXT, group.name(), moreBytes);
    }

    Optional<Refusal> whyNo(Limit limit, String group, long more) {
        long wanted = of(limit) + more;
        int max = max(limit, capacity);
        return wanted > max
                ? Optional.of(GroupRefusals.limit(group, limit.things(), wanted, max))
                : whyNotInNamespace(limit, copied.prefixOf(group), more, max)
                        .map(refusal -> refusal.with("group", group));
    }

    private Optional<Refusal> whyNotInNamespace(Limit limit, String prefix, long more, int max) {
        // The leader shares the owners when it plans. A refusal here would leave a partition unread in a rebalance.
        return limit == Limit.OWNED_PARTITIONS
                ? Optional.empty()
                : limit.ofNamespace()
                        .flatMap(own -> copied.whyOverLimit(prefix, own, holdings(limit), more))
                        .or(() -> copied.whyOverShare(prefix, limit.things(), max, holdings(limit), more));
    }
}
