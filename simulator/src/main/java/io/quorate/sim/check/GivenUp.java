/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import io.quorate.node.api.LostRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Knows where an operator has given up entries, in any life. Damage alone excuses nothing, because a repair is exact. */
public final class GivenUp {
    private final Set<Long> damaged = new TreeSet<>();

    /** Rises with each occasion, and when a request begins or ends. */
    private long moment;

    /** By group id: the last moment at which it has given up entries. */
    private final Map<Long, Long> occasions = new TreeMap<>();

    /** By group id: the moments at which the requests whose outcome nobody knows have begun and ended. */
    private final Map<Long, NavigableMap<Long, Long>> inDoubt = new TreeMap<>();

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

    /** A node gets {@code accept-loss}. It may crash after it has given up entries, and before an observer hears of them. */
    public Request onAsked(long groupId) {
        long asked = ++moment;
        if (damaged.contains(groupId)) {
            inDoubt(groupId).put(asked, Long.MAX_VALUE);
        }
        return new Request(
                () -> inDoubt(groupId).remove(asked), () -> inDoubt(groupId).replace(asked, Long.MAX_VALUE, ++moment));
    }

    /**
     * @param onOutcome run it once an answer has told the outcome
     * @param onEnd run it after any other answer, and when the node's process ends. Until then, the request may still wait
     */
    public record Request(Runnable onOutcome, Runnable onEnd) {}

    private NavigableMap<Long, Long> inDoubt(long groupId) {
        return inDoubt.computeIfAbsent(groupId, first -> new TreeMap<>());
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
        inDoubt(groupId).putAll(inDoubt(sourceId));
        losses.getOrDefault(sourceId, List.of()).forEach(lost -> onAccepted(groupId, lost));
    }

    /** The present moment, for {@link #mayHaveLostSince}. A loss takes no entry that came after it. */
    public long moment() {
        return moment;
    }

    public boolean mayHaveLostSince(long groupId, long earlierMoment) {
        return occasions.getOrDefault(groupId, 0L) > earlierMoment
                || inDoubt(groupId).higherKey(earlierMoment) != null;
    }

    public boolean mayHaveLost(long groupId) {
        return mayHaveLostSince(groupId, 0);
    }

    /**
     * Whether an empty record may stand at this offset. The offsets of a request in doubt are unknown, and may lie beyond the
     * log's end. But it takes no record that was written after it has ended.
     *
     * @param writtenMoment the record at this offset was not written earlier; 0 if that is unknown
     */
    public boolean mayHaveLostAt(long groupId, long offset, long writtenMoment) {
        return has(groupId, offset, offset + 1)
                || inDoubt(groupId).values().stream()
                        .anyMatch(ended -> ended > writtenMoment || mayHaveLostSince(groupId, writtenMoment));
    }

    /** Whether a loss may have taken an entry that begins at this offset, or an earlier one. */
    public boolean mayHaveLostUpTo(long groupId, long offset) {
        return cut.contains(groupId)
                || !inDoubt(groupId).isEmpty()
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
