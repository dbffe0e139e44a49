/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import io.quorate.node.api.OpenTransaction;
import io.quorate.node.groups.api.CopiedOffsets.Stamp;
import io.quorate.node.groups.api.GroupDescription.Kind;
import io.quorate.node.groups.api.GroupOffsets.Committed;
import io.quorate.node.groups.state.Usage.Limit;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one consumer group. It maps each partition to its owner, so two owners cannot be written
 * down. Only the state machine changes it, and every change is counted in the {@link Usage}.
 */
public final class Group {
    /**
     * The owner of a partition.
     *
     * @param grantedIn the generation in which the member got the partition
     * @param revokedIn the generation in which it was told to give it up, which is never taken back; 0 if it was not
     */
    public record Ownership(String member, long grantedIn, long revokedIn) {
        public boolean isRevoked() {
            return revokedIn != 0;
        }
    }

    /** A committed offset. Generation and sequence give its place among the commits of the partition. */
    public record StoredOffset(
            long offset, String text, long timeMillis, long generation, long sequence, int leaderEpoch) {

        /** That of a member's commit, or 0. Kafka's commits do not count: their epochs may be from another cluster. */
        public long lastGeneration() {
            return generation == 0 ? 0 : Math.max(0, leaderEpoch);
        }

        public Committed committed() {
            return new Committed(offset, text, timeMillis);
        }
    }

    /** An offset that counts only if its transaction commits. It keeps the time at which it came. */
    public record Staged(OpenTransaction transaction, StoredOffset offset) {
        long textBytes() {
            return Usage.bytesOf(transaction.name()) + Usage.bytesOf(offset.text());
        }
    }

    private final String name;
    private final Usage usage;
    private final SortedMap<String, Member> members = new TreeMap<>();
    private final SortedMap<String, Round.Seat> seats = new TreeMap<>();
    private final SortedMap<Long, Ownership> owners = new TreeMap<>();
    private final OffsetTable offsets = new OffsetTable();
    private final SortedMap<Long, List<Staged>> staged = new TreeMap<>();

    /** That of the namespace for which the group counts. */
    private String prefix;

    /** Only for the diagnosis. Snapshots lack it, so no rule may read it. */
    boolean hasLostMember;

    Kind kind = Kind.MANAGED;
    Round round = Round.NONE;
    long generation;
    long usedMillis;

    /** That of the last copy; empty unless the group is purely a copy. */
    Optional<Stamp> stamp = Optional.empty();

    /** Only a group with a stamp can be held. */
    private boolean isHeld;

    Group(String name, long generation, Usage usage) {
        this.name = name;
        this.generation = generation;
        this.usage = usage;
        this.prefix = usage.copied.prefixOf(name);
    }

    public String name() {
        return name;
    }

    /** The kind of the present members, or of the last ones. */
    public Kind kind() {
        return kind;
    }

    public Round round() {
        return round;
    }

    public long generation() {
        return generation;
    }

    /** The cluster's time of the last use, from which expiry counts; 0 if the clocks were in doubt then. */
    public long usedMillis() {
        return usedMillis;
    }

    /** Whether a link may still change the offsets. The group then refuses its clients, and does not expire. */
    public boolean isHeld() {
        return isHeld;
    }

    public SortedMap<String, Member> members() {
        return Collections.unmodifiableSortedMap(members);
    }

    /** By member id; empty unless the group is classic. */
    public SortedMap<String, Round.Seat> seats() {
        return Collections.unmodifiableSortedMap(seats);
    }

    /** By the partition's group id; empty unless the group is managed. */
    public SortedMap<Long, Ownership> owners() {
        return Collections.unmodifiableSortedMap(owners);
    }

    public OffsetTable offsets() {
        return offsets;
    }

    /** By the partition's group id, in the order of their arrival. No list is empty. */
    public SortedMap<Long, List<Staged>> staged() {
        return Collections.unmodifiableSortedMap(staged);
    }

    public List<Staged> stagedIn(long partition) {
        return staged.getOrDefault(partition, List.of());
    }

    /** The partitions with an owner or an offset, also a staged one. They may repeat, and come in any order. */
    public LongStream partitionIds() {
        return LongStream.concat(
                Arrays.stream(offsets.partitions()),
                Stream.concat(owners.keySet().stream(), staged.keySet().stream())
                        .mapToLong(Long::longValue));
    }

    /** Returns the prefix of the group's namespace; empty if it is in none. */
    public String prefix() {
        return prefix;
    }

    /** Returns the group's share in {@link Usage#of}. */
    public long uses(Limit limit) {
        return switch (limit) {
            case GROUPS -> 1;
            case MEMBERS -> members.size();
            case OFFSETS ->
                offsets.size()
                        + staged.keySet().stream()
                                .filter(partition -> !offsets.containsKey(partition))
                                .count();
            case PENDING_OFFSETS -> staged.size();
            case OWNED_PARTITIONS -> owners.size();
            case TEXT ->
                offsets.textBytes()
                        + members.values().stream().mapToLong(Member::textBytes).sum()
                        + seats.values().stream()
                                .mapToLong(Round.Seat::textBytes)
                                .sum()
                        + staged.values().stream()
                                .flatMap(List::stream)
                                .mapToLong(Staged::textBytes)
                                .sum();
        };
    }

    /** Whether the group has no members, and the last one was removed by a timeout. */
    public boolean hasCrashed() {
        return hasLostMember && members.isEmpty();
    }

    /** Whether the members use Kafka's consumer group protocol. All do, or none. */
    public boolean hasSubscribers() {
        return !members.isEmpty()
                && members.values().iterator().next().subscription().isPresent();
    }

    /** Returns the newest member with this instance id; empty for the empty id. */
    public Optional<Member> instance(String instanceId) {
        return instanceId.isEmpty()
                ? Optional.empty()
                : members.values().stream()
                        .filter(member -> member.status() != Member.Status.REPLACED
                                && member.profile().instanceId().equals(instanceId))
                        .findFirst();
    }

    /** Returns the member that inherits the partitions of a replaced one. It must read the same topics. */
    public Optional<Member> heirOf(Member member) {
        return member.status() != Member.Status.REPLACED
                ? Optional.empty()
                : instance(member.profile().instanceId())
                        .filter(heir ->
                                heir.profile().topics().equals(member.profile().topics()));
    }

    Usage usage() {
        return usage;
    }

    void count(Limit limit, long more) {
        usage.holdings(limit).add(prefix, more);
    }

    /** Moves all that the group uses to the namespace that covers it now. */
    void followNamespace() {
        String covering = usage.copied.prefixOf(name);
        if (!covering.equals(prefix)) {
            for (Limit limit : Limit.values()) {
                count(limit, -uses(limit));
                usage.holdings(limit).add(covering, uses(limit));
            }
            prefix = covering;
        }
    }

    void put(Member member) {
        Member before = members.put(member.id(), member);
        count(Limit.MEMBERS, before == null ? 1 : 0);
        count(Limit.TEXT, member.textBytes() - (before == null ? 0 : before.textBytes()));
    }

    void remove(Member member) {
        members.remove(member.id());
        Round.Seat seat = seats.remove(member.id());
        count(Limit.MEMBERS, -1);
        count(Limit.TEXT, -(member.textBytes() + (seat == null ? 0 : seat.textBytes())));
    }

    void put(String member, Round.Seat seat) {
        Round.Seat before = seats.put(member, seat);
        count(Limit.TEXT, seat.textBytes() - (before == null ? 0 : before.textBytes()));
    }

    void put(long partition, Ownership owner) {
        if (owners.put(partition, owner) == null) {
            count(Limit.OWNED_PARTITIONS, 1);
        }
    }

    void free(long partition) {
        if (owners.remove(partition) != null) {
            count(Limit.OWNED_PARTITIONS, -1);
        }
    }

    void put(long partition, StoredOffset offset) {
        change(partition, offset);
    }

    private void change(long partition, @Nullable StoredOffset offset) {
        count(partition, -1);
        countOffsets(-1);
        offsets.set(partition, offset);
        countOffsets(1);
        count(partition, 1);
    }

    /** Replaces all offsets. None may be staged. */
    void setOffsets(OffsetTable others) {
        countOffsets(-1);
        offsets.become(others);
        countOffsets(1);
    }

    private void countOffsets(long sign) {
        count(Limit.OFFSETS, sign * offsets.size());
        count(Limit.TEXT, sign * offsets.textBytes());
    }

    /** A staged offset reserves the room of a committed one, so the end of its transaction always fits. */
    boolean hasRoomFor(long partition) {
        return offsets.containsKey(partition) || staged.containsKey(partition);
    }

    void setStaged(long partition, List<Staged> all) {
        count(partition, -1);
        if (all.isEmpty()) {
            staged.remove(partition);
        } else {
            staged.put(partition, List.copyOf(all));
        }
        count(partition, 1);
        if (staged.isEmpty()) {
            usage.staging.remove(name);
        } else {
            usage.staging.add(name);
        }
    }

    void dropStaged(long partition, Predicate<Staged> unwanted) {
        if (staged.containsKey(partition)) {
            setStaged(
                    partition,
                    stagedIn(partition).stream().filter(unwanted.negate()).toList());
        }
    }

    /** Counts the staged offsets of a partition, and the room that they reserve. */
    private void count(long partition, int sign) {
        count(Limit.PENDING_OFFSETS, staged.containsKey(partition) ? sign : 0);
        count(Limit.OFFSETS, staged.containsKey(partition) && !offsets.containsKey(partition) ? sign : 0);
        for (Staged each : stagedIn(partition)) {
            count(Limit.TEXT, sign * each.textBytes());
        }
    }

    /** Drops the owner and the offsets of a partition. */
    void forget(long partition) {
        free(partition);
        dropStaged(partition, any -> true);
        dropOffset(partition);
    }

    void setHeld(boolean held) {
        usage.heldGroups += Boolean.compare(held, isHeld);
        isHeld = held;
    }

    void dropOffset(long partition) {
        change(partition, null);
    }

    /** Gives back all that the group takes of the limits. */
    void clear() {
        List.copyOf(owners.keySet()).forEach(this::free);
        List.copyOf(staged.keySet()).forEach(partition -> setStaged(partition, List.of()));
        setOffsets(new OffsetTable());
        setHeld(false);
        List.copyOf(members.values()).forEach(this::remove);
    }

    /** Returns a copy that another thread may read. It shares the values, which are immutable. */
    Group copy() {
        Group copy = new Group(name, generation, new Usage());
        copy.kind = kind;
        copy.round = round;
        copy.usedMillis = usedMillis;
        copy.stamp = stamp;
        copy.isHeld = isHeld;
        copy.members.putAll(members);
        copy.seats.putAll(seats);
        copy.owners.putAll(owners);
        copy.offsets.become(offsets);
        copy.staged.putAll(staged);
        return copy;
    }
}
