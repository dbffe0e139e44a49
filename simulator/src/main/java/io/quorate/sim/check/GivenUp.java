/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import io.quorate.node.api.LostRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Knows where an operator has given up entries. Damage alone excuses nothing, because a repair is exact. A loss counts in all later
 * lives, because any of them may go on from a backup or an old disk that has its substitutes.
 */
public final class GivenUp {
    private final Set<Long> damaged = new TreeSet<>();

    /** Rises with each occasion. */
    private long moment;

    /** By group id: the last moment at which it has given up entries. */
    private final Map<Long, Long> occasions = new TreeMap<>();

    /** By group id. */
    private final Map<Long, List<LostRecords>> losses = new TreeMap<>();

    /** By group id: the substitutes in copies that have lost their journal. They count once the group goes on from such a copy. */
    private final Map<Long, List<LostRecords>> salvaged = new TreeMap<>();

    /** The ids of the groups that may have lost the end of their only log, from an unknown offset on. */
    private final Set<Long> cut = new TreeSet<>();

    /** A copy of the group's log has rotted, or has lost its journal. */
    public void onDamaged(long groupId) {
        damaged.add(groupId);
    }

    public void onAccepted(long groupId, LostRecords lost) {
        losses.computeIfAbsent(groupId, first -> new ArrayList<>()).add(lost);
        occasions.put(groupId, ++moment);
    }

    /** One copy has got a substitute for an entry of its lost journal. */
    public void onSalvaged(long groupId, LostRecords lost) {
        salvaged.computeIfAbsent(groupId, first -> new ArrayList<>()).add(lost);
    }

    /** The only copy has lost its journal, and goes on at once. Its log may lack its end, also if it has no substitute. */
    public void onOnlyJournalLost(long groupId) {
        occasions.put(groupId, ++moment);
        cut.add(groupId);
        acceptSalvaged(groupId);
    }

    private void acceptSalvaged(long groupId) {
        salvaged.getOrDefault(groupId, List.of()).forEach(lost -> onAccepted(groupId, lost));
        salvaged.remove(groupId);
    }

    /** @param announced by group id, if the plan calls the best log damaged: its offsets from the first damage on */
    public void onRecovery(Map<Long, LostRecords> announced) {
        damaged.forEach(this::acceptSalvaged);
        announced.forEach((groupId, lost) -> {
            if (damaged.contains(groupId)) {
                onAccepted(groupId, lost);
            }
        });
    }

    /** A partition of a restored topic has the losses of its source. */
    public void onRestored(long sourceId, long groupId) {
        occasions.put(groupId, occasions.getOrDefault(sourceId, 0L));
        losses.getOrDefault(sourceId, List.of()).forEach(lost -> onAccepted(groupId, lost));
    }

    /** The present moment, for {@link #mayHaveLostSince}. A loss takes no entry that came after it. */
    public long moment() {
        return moment;
    }

    public boolean mayHaveLostSince(long groupId, long earlierMoment) {
        return occasions.getOrDefault(groupId, 0L) > earlierMoment;
    }

    public boolean mayHaveLost(long groupId) {
        return mayHaveLostSince(groupId, 0);
    }

    /** Whether an empty record may stand at this offset. */
    public boolean mayHaveLostAt(long groupId, long offset) {
        return has(groupId, offset, offset + 1);
    }

    /** Whether an empty record may stand at each of these offsets. */
    public boolean mayHaveLostAll(long groupId, long fromOffset, long toOffset) {
        return fromOffset >= toOffset
                || losses.getOrDefault(groupId, List.of()).stream()
                        .filter(lost -> lost.firstOffset() <= fromOffset && fromOffset < lost.nextOffset())
                        .mapToLong(LostRecords::nextOffset)
                        .max()
                        .stream()
                        .anyMatch(next -> mayHaveLostAll(groupId, next, toOffset));
    }

    /** Whether a loss may have taken an entry that begins at this offset, or an earlier one. */
    public boolean mayHaveLostUpTo(long groupId, long offset) {
        return cut.contains(groupId)
                || losses.getOrDefault(groupId, List.of()).stream().anyMatch(lost -> lost.firstOffset() <= offset);
    }

    /** Whether the group is known to have given up entries. */
    public boolean hasAnyOf(long groupId) {
        return losses.containsKey(groupId);
    }

    /** Whether one loss has all these offsets. They are equal for an entry without records. */
    public boolean has(long groupId, long baseOffset, long nextOffset) {
        return losses.getOrDefault(groupId, List.of()).stream()
                .anyMatch(lost -> lost.firstOffset() <= baseOffset && nextOffset <= lost.nextOffset());
    }
}
