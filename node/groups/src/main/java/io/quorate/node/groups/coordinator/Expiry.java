/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.coordinator;

import io.quorate.node.api.GroupNames;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.CommandLog;
import io.quorate.node.groups.state.Command;
import io.quorate.node.groups.state.Effect;
import io.quorate.node.groups.state.Group;
import io.quorate.node.time.ClusterClock;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes groups that have had no member and no use for a long time. A group with offsets goes only if an expiry is set, or
 * if the coordinator is full. A wrong clock deletes nothing: a use is dated only while the clocks agree, and its age is
 * measured with the lower bound of the cluster's time. Event loop only.
 *
 * @param expiryMillis returns the present expiry, or {@link GroupSettings#NO_EXPIRY}
 */
record Expiry(ClusterClock time, GroupSettings settings, LongSupplier expiryMillis, CommandLog<Command, Effect> log) {
    /** More groups at once would exceed the rate at which the flight recorder takes their events. */
    private static final int MAX_AT_ONCE = 25;

    /** A group is idle after this time without use. A flood of new groups is refused, and pushes no other group out. */
    private static final long IDLE_MILLIS = TimeUnit.DAYS.toMillis(7);

    private static final Logger LOG = LoggerFactory.getLogger(Expiry.class);

    /** Returns the time from which the group may expire; 0 if it does not expire as it is. */
    long dueMillis(Group group) {
        long keptMillis = keptMillis(group, expiryMillis.getAsLong());
        return isUnused(group) && keptMillis != GroupSettings.NO_EXPIRY ? unusedSinceMillis(group) + keptMillis : 0;
    }

    /** A group without offsets has no place to lose. */
    private static long keptMillis(Group group, long expiry) {
        return group.offsets().isEmpty() ? Math.min(expiry, IDLE_MILLIS) : expiry;
    }

    private static boolean isUnused(Group group) {
        return group.members().isEmpty() && group.staged().isEmpty() && !group.isHeld();
    }

    private long unusedSinceMillis(Group group) {
        return isDated(group) ? Math.max(group.usedMillis(), time.graceFromMillis()) : time.millis();
    }

    private boolean isDated(Group group) {
        return group.usedMillis() != 0 && group.usedMillis() <= time.millis() + ClusterClock.FUTURE_MILLIS;
    }

    private boolean isUnusedFor(Group group, long millis) {
        return isDated(group)
                && time.earliestMillis() >= millis
                && time.earliestMillis() - millis >= unusedSinceMillis(group);
    }

    /** A consumer without members may only fetch for weeks, while its topic is quiet. It must not lose its place. */
    void noteFetch(Group group) {
        if (group.members().isEmpty()
                && isDated(group)
                && time.millis() - group.usedMillis()
                        >= Math.min(settings.noteFetchMillis(), expiryMillis.getAsLong() / 4)) {
            log.submit(new Command.Touch(group.name()), result -> {});
        }
    }

    /** A command that fails is decided again at the next check. */
    void check(Collection<Group> groups, List<Fill> fills) {
        long expiry = expiryMillis.getAsLong();
        List<Group> unused = groups.stream().filter(Expiry::isUnused).toList();
        List<Command> due = unused.stream()
                .flatMap(group -> decide(group, expiry).stream())
                .limit(MAX_AT_ONCE)
                .toList();
        due.forEach(command -> log.submit(command, result -> {}));
        // Groups that expire anyway may leave enough room.
        if (due.stream().noneMatch(Command.Expire.class::isInstance)) {
            for (Fill fill : fills) {
                if (fill.isFull() && evict(unused, fill)) {
                    return;
                }
            }
        }
    }

    private Optional<Command> decide(Group group, long expiry) {
        if (!isDated(group)) {
            return time.isSure() ? Optional.of(new Command.Touch(group.name())) : Optional.empty();
        }
        return isUnusedFor(group, keptMillis(group, expiry))
                ? Optional.of(new Command.Expire(group.name(), group.usedMillis()))
                : Optional.empty();
    }

    /** Returns whether a group goes. */
    private boolean evict(List<Group> unused, Fill fill) {
        List<Group> surplus = fill.surplus(unused.stream()
                .filter(group -> isUnusedFor(group, IDLE_MILLIS))
                .sorted(Comparator.comparingLong(Group::usedMillis))
                .toList());
        surplus.stream()
                .limit(MAX_AT_ONCE)
                .forEach(group -> log.submit(new Command.Expire(group.name(), group.usedMillis()), result -> {
                    if (result instanceof Result.Ok<Effect>) {
                        LOG.warn(
                                "deleted the idle {} with its offsets, because its coordinator has nearly {} {}",
                                GroupNames.inEvent(group.name()),
                                fill.max(),
                                fill.limit().things());
                    }
                }));
        return !surplus.isEmpty();
    }
}
