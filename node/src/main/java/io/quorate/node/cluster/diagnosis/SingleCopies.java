/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.diagnosis;

import io.quorate.node.cluster.diagnosis.ClusterSnapshot.GroupView;
import io.quorate.node.text.ShellWords;
import java.util.List;
import java.util.Optional;

/** Warns of topics with a single copy in a cluster that could keep three. Such a cluster still counts as healthy. */
public final class SingleCopies {
    private static final int SAFE_COPIES = 3;
    private static final int NAMES_SHOWN = 5;
    /** Nodes with these standings can be given no replica. */
    private static final List<String> NO_HOLDERS = List.of("added", "leaving", "removed");

    private SingleCopies() {}

    public static Optional<String> warning(ClusterSnapshot cluster) {
        long holders = cluster.nodes().stream()
                .filter(node -> !NO_HOLDERS.contains(node.standing()))
                .count();
        List<String> topics = cluster.partitions().stream()
                .filter(partition -> partition.replicas().size() == 1)
                .map(GroupView::topic)
                // The cluster adds the replicas of its internal topics by itself.
                .filter(topic -> !topic.startsWith("@"))
                .distinct()
                .toList();
        if (holders < SAFE_COPIES || topics.isEmpty()) {
            return Optional.empty();
        }
        int more = topics.size() - NAMES_SHOWN;
        String names = String.join(", ", topics.stream().limit(NAMES_SHOWN).toList())
                + (more > 0 ? " and " + more + " more" : "");
        return Optional.of((topics.size() == 1 ? "topic " + names + " has" : "topics " + names + " have")
                + " a single copy, so one lost disk loses records; `quorate topic alter "
                + ShellWords.name(topics.get(0), "--replicas " + SAFE_COPIES) + "` adds copies");
    }
}
