/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.node.api.ClusterView;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.Fault.Kind;
import java.util.Comparator;
import java.util.List;

/** The plots in which the bucket is away, so that work piles up. */
final class ArchiveFaults {
    private static final int FIRST_MILLIS = 1_500;
    private static final int LOOK_AGAIN_MILLIS = 50;
    private static final int BACKLOG_MILLIS = 1_000;
    private static final int ELECTION_MILLIS = 900;
    private static final int DEPOSED_MILLIS = 4_000;
    private static final int BATCHES = 40;
    private static final int LOW_MILLIS = 2_500;

    /** Between the two watermarks of a disk, so that appends go on. */
    private static final int LOW_MEBIBYTES = 24;

    private final PlotContext plot;
    private final List<SimulatedNode> nodes;

    ArchiveFaults(PlotContext plot, List<SimulatedNode> nodes) {
        this.plot = plot;
        this.nodes = nodes;
    }

    void depose() {
        plot.after(FIRST_MILLIS, () -> {
            plot.inject(Kind.NO_BUCKET, BACKLOG_MILLIS + ELECTION_MILLIS);
            plot.inject(Kind.WRITE, BATCHES);
            plot.after(BACKLOG_MILLIS, this::deposeLeader);
        });
    }

    /** The registry's leader asks its own node about a group, for as long as that believes to lead it. */
    private void deposeLeader() {
        nodes.stream()
                .filter(SimulatedNode::leadsPartition)
                .max(Comparator.comparing(
                        node -> node.api().orElseThrow().view().metadata().role() == ClusterView.ReplicaRole.LEADER))
                .ifPresentOrElse(
                        node -> {
                            plot.inject(
                                    Kind.ECHO,
                                    node.id().value(),
                                    node.leading().findFirst().orElseThrow().groupId(),
                                    DEPOSED_MILLIS);
                            plot.after(ELECTION_MILLIS, () -> plot.inject(Kind.WRITE, 1));
                        },
                        () -> plot.after(LOOK_AGAIN_MILLIS, this::deposeLeader));
    }

    void leaveGap() {
        plot.after(FIRST_MILLIS, () -> {
            plot.inject(Kind.NO_BUCKET, LOW_MILLIS);
            plot.inject(Kind.FILL, 0, LOW_MEBIBYTES, LOW_MILLIS);
            plot.inject(Kind.WRITE, BATCHES);
            plot.after(BACKLOG_MILLIS, () -> plot.inject(Kind.WRITE, BATCHES));
        });
    }
}
