/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.cluster.metadata.TopicState.PartitionState;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans moves of replicas. It works on a copy of the placements and applies each planned move to that copy. The same
 * registry always gives the same moves.
 */
final class Balance {
    /** @param to the new nodes; the first is the preferred leader */
    record Move(PartitionState partition, List<NodeId> to) {}

    private final NavigableMap<NodeId, Integer> replicas = new TreeMap<>();
    /** How often each node is the preferred leader. */
    private final NavigableMap<NodeId, Integer> preferredLeaders = new TreeMap<>();

    private final NavigableMap<Long, PartitionState> partitions = new TreeMap<>();
    private final NavigableMap<Long, List<NodeId>> places = new TreeMap<>();
    /** The last group id that each search has seen. Starting over for every move would take quadratic time. */
    private final Map<Search, Long> searchedTo = new LinkedHashMap<>();

    /** A search for partitions that can give a replica, or only the leadership, from one node to another. */
    private record Search(NodeId from, NodeId to, boolean leaderOnly) {
        boolean matches(List<NodeId> nodes) {
            return leaderOnly
                    ? nodes.get(0).equals(from) && nodes.contains(to)
                    : nodes.contains(from) && !nodes.contains(to);
        }
    }

    /**
     * @param nodes the nodes that may hold replicas
     * @param partitions all partitions of the cluster
     */
    Balance(Collection<NodeId> nodes, Collection<PartitionState> partitions) {
        for (NodeId node : nodes) {
            replicas.put(node, 0);
            preferredLeaders.put(node, 0);
        }
        for (PartitionState partition : partitions) {
            this.partitions.put(partition.groupId(), partition);
            count(partition.replicas(), 1);
            places.put(partition.groupId(), partition.replicas());
        }
    }

    private void count(List<NodeId> nodes, int change) {
        for (NodeId node : nodes) {
            replicas.computeIfPresent(node, (n, count) -> count + change);
        }
        preferredLeaders.computeIfPresent(nodes.get(0), (n, count) -> count + change);
    }

    private Move make(long groupId, List<NodeId> to) {
        count(places.put(groupId, List.copyOf(to)), -1);
        count(to, 1);
        return plannedMove(groupId);
    }

    private Move plannedMove(long groupId) {
        return new Move(Objects.requireNonNull(partitions.get(groupId)), nodesOf(groupId));
    }

    /** Returns the planned nodes of one of the partitions that the constructor was given. */
    private List<NodeId> nodesOf(long groupId) {
        return Objects.requireNonNull(places.get(groupId));
    }

    /**
     * Plans to move a replica away from a node that leaves.
     *
     * @param successor the node to choose, unless it already has a replica of the partition
     * @return empty if all eligible nodes already have a replica
     */
    Optional<Move> replace(PartitionState partition, NodeId gone, Optional<NodeId> successor) {
        List<NodeId> now = nodesOf(partition.groupId());
        return successor
                .filter(node -> replicas.containsKey(node) && !now.contains(node))
                .or(() -> replicas.keySet().stream()
                        .filter(node -> !now.contains(node) && !node.equals(gone))
                        .min(Comparator.comparing((NodeId node) -> replicas.getOrDefault(node, 0))
                                .thenComparing(preferredLeaders::get)
                                .thenComparing(node -> node)))
                .map(node -> make(partition.groupId(), replaced(now, gone, node)));
    }

    /**
     * Plans another number of replicas, and keeps the present ones if it can.
     *
     * @param copies from 1 to the number of nodes that are up
     */
    Move resize(PartitionState partition, int copies, Predicate<NodeId> isUp) {
        Stream<NodeId> kept = partition.replicas().stream().filter(replicas::containsKey);
        List<NodeId> nodes = Stream.concat(kept, byCount(replicas, false).stream())
                .distinct()
                .filter(isUp)
                .limit(copies)
                .toList();
        return make(partition.groupId(), nodes);
    }

    private static List<NodeId> replaced(List<NodeId> nodes, NodeId gone, NodeId by) {
        List<NodeId> result = new ArrayList<>(nodes);
        result.replaceAll(node -> node.equals(gone) ? by : node);
        return result;
    }

    /** Plans a small number of moves that even out replicas and preferred leaders, to within one per node. */
    List<Move> plan() {
        NavigableMap<Long, List<NodeId>> before = new TreeMap<>(places);
        boolean hasMoved = true;
        while (hasMoved) {
            searchedTo.clear();
            hasMoved = false;
            // The loops end because each step reduces the imbalance.
            while (evenReplicas() || evenPreferredLeaders()) {
                hasMoved = true;
            }
        }
        List<Move> moves = new ArrayList<>();
        before.forEach((groupId, from) -> {
            if (!nodesOf(groupId).equals(from)) {
                moves.add(plannedMove(groupId));
            }
        });
        return moves;
    }

    private boolean evenReplicas() {
        for (NodeId full : byCount(replicas, true)) {
            for (NodeId empty : byCount(replicas, false)) {
                if (replicas.getOrDefault(full, 0) - replicas.getOrDefault(empty, 0) < 2) {
                    break;
                }
                Optional<Long> found = next(new Search(full, empty, false));
                if (found.isPresent()) {
                    make(found.get(), replaced(nodesOf(found.get()), full, empty));
                    return true;
                }
            }
        }
        return false;
    }

    private boolean evenPreferredLeaders() {
        for (NodeId full : byCount(preferredLeaders, true)) {
            for (NodeId empty : byCount(preferredLeaders, false)) {
                if (preferredLeaders.getOrDefault(full, 0) - preferredLeaders.getOrDefault(empty, 0) < 2) {
                    break;
                }
                Optional<Long> found = next(new Search(full, empty, true));
                if (found.isPresent()) {
                    List<NodeId> reordered = new ArrayList<>(nodesOf(found.get()));
                    reordered.remove(empty);
                    reordered.add(0, empty);
                    make(found.get(), reordered);
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the group id of the next match. */
    private Optional<Long> next(Search search) {
        for (var place :
                places.tailMap(searchedTo.getOrDefault(search, -1L), false).entrySet()) {
            if (search.matches(place.getValue())) {
                searchedTo.put(search, place.getKey());
                return Optional.of(place.getKey());
            }
        }
        searchedTo.put(search, Long.MAX_VALUE);
        return Optional.empty();
    }

    private static List<NodeId> byCount(NavigableMap<NodeId, Integer> counts, boolean descending) {
        Comparator<NodeId> byCount = Comparator.comparing(counts::get);
        List<NodeId> nodes = new ArrayList<>(counts.keySet());
        nodes.sort((descending ? byCount.reversed() : byCount).thenComparing(node -> node));
        return nodes;
    }
}
