/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.cli.cluster.NodeText;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.OutputFormat;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TableOutput;
import io.quorate.node.cluster.diagnosis.ClusterSnapshot;
import io.quorate.node.cluster.diagnosis.ClusterSnapshot.NodeView;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        header = "List all nodes: addresses, state, release.",
        description = "quorate cluster status also shows leaders, disks and health.")
final class NodeListVerb extends ClientVerb {
    @Mixin
    private final TableOutput output = new TableOutput();

    NodeListVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        List<NodeView> nodes;
        try (ClusterProbe probe = new ClusterProbe(clientConfig(), terminal()::error)) {
            nodes = ClusterSnapshot.of(probe.answersAboutNodes(bootstrap().addresses(), timeout())
                            .values())
                    .nodes();
        }
        OutputFormat chosen = output.format(terminal());
        if (chosen == OutputFormat.JSON) {
            terminal()
                    .println(Json.write(Json.object(
                            "nodes", nodes.stream().map(NodeText::json).toList())));
            return ExitCode.OK;
        }
        Table table = new Table("NODE", "CLIENT", "PEER", "STATE", "RELEASE");
        for (NodeView node : nodes) {
            table.row(
                    node.id(),
                    NodeText.orUnknown(node.clientAddress()),
                    node.peerAddress(),
                    NodeText.state(node),
                    NodeText.orUnknown(node.version()));
        }
        chosen.print(terminal(), table);
        return ExitCode.OK;
    }
}
