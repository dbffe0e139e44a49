/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.config.HostPort;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.Node;
import io.quorate.v1.NodeStanding;
import io.quorate.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The changes that give a cluster a number of nodes. It follows from the cluster's state alone, so a second run goes on
 * where the first has stopped. A node that may join counts, and one that is leaving does not.
 *
 * @param staying the nodes that the cluster has in the end
 * @param added their addresses for peers, by id
 * @param removed the highest id first
 */
record ResizePlan(List<Integer> staying, SortedMap<Integer, String> added, List<Integer> removed) {
    private static final String EXAMPLE = "for example --peer 'log-{id}.example:7500'";

    static void checkCount(int count) {
        if (count < 1 || count > MetadataLimits.MAX_NODES) {
            throw CliException.usage("a cluster has 1 to " + MetadataLimits.MAX_NODES + " nodes, not " + count, "");
        }
    }

    /** @throws CliException if any of the changes is known to fail, so that none is begun */
    static ResizePlan of(DescribeClusterResponse view, int count, Optional<String> peer) {
        List<Node> members = view.getNodesList().stream()
                .filter(node -> node.getStanding() == NodeStanding.NODE_STANDING_ADDED
                        || node.getStanding() != NodeStanding.NODE_STANDING_LEAVING
                                && ClusterCalls.hasJoined(view, node))
                .toList();
        List<Integer> staying =
                new ArrayList<>(members.stream().map(Node::getNodeId).sorted().toList());
        List<Integer> removed = new ArrayList<>();
        while (staying.size() > count) {
            removed.add(staying.remove(staying.size() - 1));
        }
        if (!removed.isEmpty()) {
            view.getTopicsList().forEach(topic -> checkFits(topic, count));
        }
        SortedMap<Integer, String> added = new TreeMap<>();
        while (staying.size() < count) {
            int id = staying.isEmpty() ? 1 : staying.get(staying.size() - 1) + 1;
            String address = addressOf(id, peer);
            if (added.containsValue(address)
                    || members.stream().anyMatch(node -> node.getPeerAddress().equals(address))) {
                throw CliException.usage("node " + id + " would have the address of another node, " + address, EXAMPLE);
            }
            added.put(id, address);
            staying.add(id);
        }
        return new ResizePlan(staying, added, removed);
    }

    private static void checkFits(Topic topic, int count) {
        if (topic.getReplicationFactor() > count) {
            throw new CliException(
                    ExitCode.PRECONDITION,
                    "NOT_ENOUGH_NODES",
                    "topic \"" + topic.getName() + "\" has " + topic.getReplicationFactor()
                            + " replicas, so the cluster needs as many nodes, not " + count,
                    "quorate topic alter TOPIC --replicas N lowers their number",
                    null);
        }
    }

    private static String addressOf(int id, Optional<String> peer) {
        String address = peer.orElseThrow(() -> CliException.usage("node " + id + " needs an address", EXAMPLE))
                .replace("{id}", String.valueOf(id));
        return HostPort.tryParse(address)
                .filter(parsed -> !parsed.isWildcard())
                .map(HostPort::toString)
                .orElseThrow(
                        () -> CliException.usage("\"" + address + "\" is no HOST:PORT that peers can reach", EXAMPLE));
    }
}
