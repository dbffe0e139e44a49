/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.coordinator;

import io.quorate.node.cluster.coordinator.CommandLog;
import io.quorate.node.groups.state.Command;
import io.quorate.node.groups.state.Effect;
import io.quorate.node.groups.state.Group;
import io.quorate.node.time.ClusterClock;
import java.util.Collection;
import java.util.Optional;

/**
 * Deletes the groups that have had no member and no use for a long time. A wrong clock deletes nothing: a use is dated
 * only while the clocks agree, and its age is measured with the lower bound of the cluster's time. Event loop only.
 */
record Expiry(ClusterClock time, GroupSettings settings, CommandLog<Command, Effect> log) {
    /** More groups at once would exceed the rate at which the flight recorder takes their events. */
    private static final int MAX_AT_ONCE = 25;

    /** Returns the time from which the group may expire; 0 while it is held, or has members or staged offsets. */
    long dueMillis(Group group) {
        if (group.isHeld() || !group.members().isEmpty() || !group.staged().isEmpty()) {
            return 0;
        }
        return (isDated(group) ? Math.max(group.usedMillis(), time.graceFromMillis()) : time.millis())
                + settings.expiryMillis();
    }

    private boolean isDated(Group group) {
        return group.usedMillis() != 0 && group.usedMillis() <= time.millis() + ClusterClock.FUTURE_MILLIS;
    }

    /** A consumer without members may only fetch for weeks, while its topic is quiet. It must not lose its place. */
    void noteFetch(Group group) {
        if (group.members().isEmpty()
                && isDated(group)
                && time.millis() - group.usedMillis() >= settings.noteFetchMillis()) {
            log.submit(new Command.Touch(group.name()), result -> {});
        }
    }

    /** A command that fails is decided again at the next check. */
    void check(Collection<Group> groups) {
        groups.stream()
                .filter(group -> group.members().isEmpty())
                .filter(group -> group.staged().isEmpty() && !group.isHeld())
                .flatMap(group -> decide(group).stream())
                .limit(MAX_AT_ONCE)
                .forEach(command -> log.submit(command, result -> {}));
    }

    private Optional<Command> decide(Group group) {
        if (!isDated(group)) {
            return time.isSure() ? Optional.of(new Command.Touch(group.name())) : Optional.empty();
        }
        return time.earliestMillis() >= dueMillis(group)
                ? Optional.of(new Command.Expire(group.name(), group.usedMillis()))
                : Optional.empty();
    }
}
