/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** All that any replica of one group has applied, in all its histories. They form a tree, which forks at each break. */
final class AppliedEntries {
    /** @param millis the true time at which the first replica has applied it */
    record Applied(LogEntry entry, EntryId previous, long millis) {}

    private final long groupId;
    private final Map<EntryId, Applied> entries = new HashMap<>();
    private final Map<EntryId, Payload> states = new HashMap<>();

    /** The ends of snapshots that no replica has taken, such as the first one of a restored topic. */
    private final Set<EntryId> origins = new LinkedHashSet<>(List.of(EntryId.NONE));

    /** The entries of the present life, by time. */
    private final List<Applied> recent = new ArrayList<>();

    AppliedEntries(long groupId) {
        this.groupId = groupId;
    }

    void onRestored(EntryId last) {
        if (!entries.containsKey(last)) {
            origins.add(last);
        }
    }

    void onApplied(Applied applied) {
        if (entries.putIfAbsent(applied.entry().id(), applied) == null) {
            recent.add(applied);
        }
    }

    void onSnapshot(EntryId last, Payload state) {
        states.putIfAbsent(last, state);
    }

    void onNewLife() {
        recent.clear();
        // A restore edits the snapshot of the registry.
        states.clear();
    }

    long millisOf(LogEntry entry) {
        return Objects.requireNonNull(entries.get(entry.id())).millis();
    }

    Optional<Payload> stateAfter(EntryId last) {
        return Optional.ofNullable(states.get(last));
    }

    /** The newest such entry of the present life. */
    EntryId last(Predicate<Applied> isWanted) {
        for (int at = recent.size() - 1; at >= 0; at--) {
            if (isWanted.test(recent.get(at))) {
                return recent.get(at).entry().id();
            }
        }
        return EntryId.NONE;
    }

    /** When the present life first applied an entry of this term or a later one; {@link Long#MAX_VALUE} if it has not. */
    long firstMillisFrom(long term) {
        return recent.stream()
                .filter(each -> each.entry().term() >= term)
                .mapToLong(Applied::millis)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** The log that ends with this entry. */
    TrueLog upTo(EntryId last) {
        List<LogEntry> log = new ArrayList<>();
        EntryId id = last;
        for (Applied applied = entries.get(id); applied != null; applied = entries.get(id)) {
            log.add(applied.entry());
            id = applied.previous();
        }
        require(
                origins.contains(id),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "no replica of group %d has applied %s",
                groupId,
                id);
        Collections.reverse(log);
        return new TrueLog(id, log);
    }
}
