/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.raft.TermLimits;
import io.quorate.raft.log.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The last known leader of each group, as reported by local replicas and by peers. The highest generation wins, since a
 * generation has at most one leader. Event loop only.
 */
public final class Leaders {
    /**
     * @param leader empty if no leader is known
     * @param generation the highest generation that was reported
     */
    public record Leadership(Optional<NodeId> leader, long generation) {
        private static final Leadership UNKNOWN = new Leadership(Optional.empty(), 0);
    }

    private final Map<Long, Leadership> byGroup = new LinkedHashMap<>();

    private long changes;

    /** Rises with each change of a leader or a generation. */
    public long changes() {
        return changes;
    }

    private Leadership changed(Optional<NodeId> leader, long generation) {
        changes++;
        return new Leadership(leader, generation);
    }

    public Leadership of(long groupId) {
        return byGroup.getOrDefault(groupId, Leadership.UNKNOWN);
    }

    /**
     * Records a report about a group.
     *
     * @param generation ignored if it is implausible, because a damaged value would hide all later leaders
     * @param leader empty if the generation has no leader yet
     */
    public void observe(long groupId, long generation, Optional<NodeId> leader) {
        Leadership known = of(groupId);
        if (known.generation() > 0 && !TermLimits.isPlausible(generation, known.generation())) {
            return;
        }
        if (generation > known.generation()
                || generation == known.generation() && leader.isPresent() && !leader.equals(known.leader())) {
            byGroup.put(groupId, changed(leader, generation));
        }
    }

    /** Forgets the leaderships of {@code node} that are missing from its complete list. */
    public void leadsNothingBut(NodeId node, SortedMap<Long, Long> generationsByGroup) {
        byGroup.replaceAll((groupId, known) ->
                known.leader().filter(node::equals).isPresent() && !generationsByGroup.containsKey(groupId)
                        ? changed(Optional.empty(), known.generation())
                        : known);
    }

    /** Records that {@code node} has stopped leading the group. */
    public void resigned(long groupId, NodeId node) {
        Leadership known = of(groupId);
        if (known.leader().filter(node::equals).isPresent()) {
            byGroup.put(groupId, changed(Optional.empty(), known.generation()));
        }
    }

    /** Forgets the group's generation, which only {@code node} may have known. Keeps it if another node leads in it. */
    public void withdrawn(long groupId, NodeId node) {
        if (of(groupId).leader().filter(leader -> !leader.equals(node)).isEmpty()) {
            forget(groupId);
        }
    }

    /** Forgets a deleted group. */
    public void forget(long groupId) {
        changes++;
        byGroup.remove(groupId);
    }
}
