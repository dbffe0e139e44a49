/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.v1.ChangeClusterRequest;
import io.quorate.v1.DrainNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "undrain",
        header = "Let a drained node lead again.",
        description = "It gets back the partitions that prefer it, a few at a time.")
final class NodeUndrainVerb extends MaintenanceVerb {
    @Parameters(paramLabel = "NODE")
    private int node;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    NodeUndrainVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        DrainNode undo =
                DrainNode.newBuilder().setNodeId(checked(node)).setUndo(true).build();
        try (ClusterCalls cluster = calls()) {
            output.print(
                    terminal(),
                    cluster.change(ChangeClusterRequest.newBuilder().setDrainNode(undo))
                            .getMessage());
        }
        return ExitCode.OK;
    }
}
