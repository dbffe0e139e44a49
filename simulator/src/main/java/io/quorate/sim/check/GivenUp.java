/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import io.quorate.node.api.LostRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Knows where an operator has given up entries, in any life. Damage alone excuses nothing, because a repair is exact. */
public final class GivenUp {
    private final Set<Long> damaged = new TreeSet<>();

    /** By group id: see {@link #occasions}. */
    private final Map<Long, Integer> occasions = new TreeMap<>();

    /** By group id. */
    private final Map<Long, List<LostRecords>> losses = new TreeMap<>();

    /** By group id: the substitutes in copies that have lost their journal. They count once the group goes on from such a copy. */
    private final Map<Long, List<LostRecords>> salvaged = new TreeMap<>();

    /** A copy of the group's log has rotted, or has lost its journal. */
    public void onDamaged(long groupId) {
        damaged.add(groupId);
    }

    /** The operator has sent {@code accept-loss}, and may get no answer. */
    public void onAsked(long groupId) {
        if (damaged.contains(groupId)) {
            occasions.merge(groupId, 1, Integer::sum);
        }
    }

    public void onAccepted(long groupId, LostRecords lost) {
        losses.computeIfAbsent(groupId, first -> new ArrayList<>()).add(lost);
        occasions.merge(groupId, 1, Integer::sum);
    }

    /** One copy has got a substitute for an entry of its lost journal. */
    public void onSalvaged(long groupId, LostRecords lost) {
        salvaged.computeIfAbsent(groupId, first -> new ArrayList<>()).add(lost);
    }

    /** A command on a stopped node lets the group go on from a copy that may have lost its journal. */
    public void onAcceptedOffline(long groupId) {
        onAsked(groupId);
        salvaged.getOrDefault(groupId, List.of()).forEach(lost -> onAccepted(groupId, lost));
        salvaged.remove(groupId);
    }

    /** @param announced by group id, if the plan calls the best log damaged: its offsets from the first damage on */
    public void onRecovery(Map<Long, LostRecords> announced) {
        damaged.forEach(this::onAcceptedOffline);
        announced.forEach((groupId, lost) -> {
            if (damaged.contains(groupId)) {
                onAccepted(groupId, lost);
            }
        });
    }

    /** A partition of a restored topic has the losses of its source. */
    public void onRestored(long sourceId, long groupId) {
        occasions.put(groupId, occasions(sourceId));
        losses.getOrDefault(sourceId, List.of()).forEach(lost -> onAccepted(groupId, lost));
    }

    /** Counts the moments at which the group may have given up entries. None of them has taken an entry that came later. */
    public int occasions(long groupId) {
        return occasions.getOrDefault(groupId, 0);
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
