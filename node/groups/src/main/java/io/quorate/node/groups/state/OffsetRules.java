/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.groups.api.ClassicGroupApi;
import io.quorate.node.groups.api.GroupDescription.Kind;
import io.quorate.node.groups.state.Command.NewOffset;
import io.quorate.node.groups.state.Group.StoredOffset;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies commits, resets and deletions of offsets, for groups of both kinds. A command changes all its offsets or none. */
final class OffsetRules {
    private OffsetRules() {}

    static Result<Effect> commit(Group group, Command.Commit commit, long timeMillis) {
        List<NewOffset> newer = commit.offsets().stream()
                .filter(offset -> isNewer(group.offsets().get(offset.partition()), offset, commit.sequence()))
                .toList();
        Optional<Refusal> refusal = whyNotEntitled(group, commit).or(() -> whyFull(group, newer));
        if (refusal.isPresent()) {
            return new Result.Refused<>(refusal.get());
        }
        store(group, newer, commit.sequence(), timeMillis);
        for (NewOffset offset : newer) {
            group.dropStaged(offset.partition(), staged -> isNewer(staged.offset(), offset, commit.sequence()));
        }
        return new Result.Ok<>(new Effect(false, group.generation, stored(group, commit.offsets())));
    }

    static Optional<Refusal> whyNotEntitled(Group group, Command.Commit commit) {
        return commit.member().isEmpty() ? whyNotWithoutMember(group, commit.offsets()) : whyNotOfMember(group, commit);
    }

    static Result<Effect> replace(Group group, Command.Replace replace, long timeMillis) {
        // A request may name a partition twice. Only the last offset counts, also for the limits.
        SortedMap<Long, Command.LastOffset> last = new TreeMap<>();
        replace.offsets().forEach(offset -> last.put(offset.partition(), offset));
        List<NewOffset> stored = last.values().stream()
                .filter(offset -> offset.offset() >= 0)
                .map(offset -> new NewOffset(offset.partition(), offset.offset(), 0, offset.text()))
                .toList();
        Optional<Refusal> refusal = (replace.sender().isMember()
                        ? EpochRules.whyNoCommit(group, replace.sender(), last.keySet())
                        : whyNotWithoutMember(group, List.of()))
                .or(() -> whyFull(group, stored));
        if (refusal.isPresent()) {
            return new Result.Refused<>(refusal.get());
        }
        last.forEach((partition, offset) -> {
            group.dropStaged(partition, earlier -> true);
            if (offset.offset() < 0) {
                group.dropOffset(partition);
            } else {
                group.put(
                        partition,
                        new StoredOffset(offset.offset(), offset.text(), timeMillis, 0, 0, offset.leaderEpoch()));
            }
        });
        return Effect.unchanged(group);
    }

    static Result<Effect> reset(Group group, Command.Reset reset, long timeMillis) {
        Optional<Refusal> refusal = (reset.topics().isEmpty()
                        ? whyNotWithoutMember(group, reset.offsets())
                        : whyRead(group, reset.topics()).or(() -> whyLate(group, reset.offsets())))
                .or(() -> reset.isAtBreak()
                        ? Optional.empty()
                        : whyStaged(group, reset.offsets().stream().map(NewOffset::partition)))
                .or(() -> whyFull(group, reset.offsets()));
        if (refusal.isPresent()) {
            return new Result.Refused<>(refusal.get());
        }
        fence(group);
        store(group, reset.offsets(), 0, timeMillis);
        return new Result.Ok<>(new Effect(true, group.generation, stored(group, reset.offsets())));
    }

    static Result<Effect> delete(Group group, Command.DeleteOffsets delete) {
        Optional<Refusal> refusal = whyRead(group, delete.topics())
                .or(() -> whyLate(group, delete.generation()))
                .or(() -> whyStaged(group, delete.partitions().stream()));
        if (refusal.isPresent()) {
            return new Result.Refused<>(refusal.get());
        }
        if (delete.partitions().stream().noneMatch(partition -> group.offsets().containsKey(partition))) {
            return Effect.unchanged(group);
        }
        fence(group);
        delete.partitions().forEach(group::forget);
        return Effect.changed(group);
    }

    private static Optional<Refusal> whyStaged(Group group, Stream<Long> partitions) {
        return partitions.anyMatch(partition -> group.staged().containsKey(partition))
                ? Optional.of(GroupRefusals.staged(group))
                : Optional.empty();
    }

    /** Keeps delayed commits from outside away. Classic members do that anyway, and would take it for a rebalance. */
    private static void fence(Group group) {
        if (group.seats().isEmpty()) {
            group.generation++;
        }
    }

    /** A member owns only partitions of its topics. Classic members name theirs only if they are consumers. */
    private static Optional<Refusal> whyRead(Group group, List<String> topics) {
        if (!group.seats().isEmpty() && !group.round.protocolType().equals(ClassicGroupApi.CONSUMER)) {
            return Optional.of(GroupRefusals.notEmpty(group));
        }
        Set<String> named = new TreeSet<>(topics);
        return group.members().values().stream()
                .flatMap(member -> member.profile().topics().stream())
                .filter(named::contains)
                .findFirst()
                .map(topic -> GroupRefusals.stillRead(group, topic));
    }

    /** A commit may arrive after a later one, for example if its first attempt was delayed. It must not undo that one. */
    static boolean isNewer(@Nullable StoredOffset stored, NewOffset offset, long sequence) {
        if (stored == null) {
            return true;
        }
        if (sequence == 0) {
            return offset.offset() >= stored.offset();
        }
        return offset.generation() == stored.generation()
                ? sequence > stored.sequence()
                : offset.generation() > stored.generation();
    }

    private static Optional<Refusal> whyNotWithoutMember(Group group, List<NewOffset> offsets) {
        return group.members().isEmpty() ? whyLate(group, offsets) : Optional.of(GroupRefusals.notEmpty(group));
    }

    private static Optional<Refusal> whyLate(Group group, List<NewOffset> offsets) {
        return offsets.stream()
                .flatMap(offset -> whyLate(group, offset.generation()).stream())
                .findFirst();
    }

    private static Optional<Refusal> whyLate(Group group, long presumed) {
        return presumed == 0 || presumed == group.generation
                ? Optional.empty()
                : Optional.of(GroupRefusals.otherGeneration(group, presumed));
    }

    private static Optional<Refusal> whyNotOfMember(Group group, Command.Commit commit) {
        Member member = group.members().get(commit.member());
        if (member == null || member.status() == Member.Status.AWAY) {
            return Optional.of(GroupRefusals.unknownMember(group.name(), commit.member()));
        }
        for (NewOffset offset : commit.offsets()) {
            boolean entitled = group.kind == Kind.MANAGED
                    ? ManagedRules.owns(group, member, offset)
                    : ClassicRules.mayCommit(group, member, offset.generation());
            if (!entitled) {
                return Optional.of(GroupRefusals.notOwner(group, member.id(), offset));
            }
        }
        return Optional.empty();
    }

    /** Only growth counts, so the groups of a full coordinator go on committing. */
    static Optional<Refusal> whyFull(Group group, List<NewOffset> offsets) {
        int more = 0;
        long moreBytes = 0;
        for (NewOffset offset : offsets) {
            StoredOffset stored = group.offsets().get(offset.partition());
            more += group.hasRoomFor(offset.partition()) ? 0 : 1;
            moreBytes += Usage.bytesOf(offset.text()) - (stored == null ? 0 : Usage.bytesOf(stored.text()));
        }
        Optional<Refusal> tooMany = group.usage().whyNoOffsets(group, more);
        return tooMany.isPresent() ? tooMany : group.usage().whyNoText(group, moreBytes);
    }

    static void store(Group group, List<NewOffset> offsets, long sequence, long timeMillis) {
        for (NewOffset offset : offsets) {
            group.put(offset.partition(), storedOf(offset, sequence, timeMillis));
        }
    }

    static StoredOffset storedOf(NewOffset offset, long sequence, long timeMillis) {
        return new StoredOffset(
                offset.offset(), offset.text(), timeMillis, offset.generation(), sequence, offset.leaderEpoch());
    }

    private static List<Long> stored(Group group, List<NewOffset> offsets) {
        return offsets.stream()
                .map(offset -> Objects.requireNonNull(group.offsets().get(offset.partition()))
                        .offset())
                .toList();
    }
}
