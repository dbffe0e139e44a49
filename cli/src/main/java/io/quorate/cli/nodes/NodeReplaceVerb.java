/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "replace",
        header = "Move the replicas of a node to another one, and remove it.",
        description = "A replica goes to a third node if the spread over zones needs that.")
final class NodeReplaceVerb extends ClientVerb {
    @Parameters(paramLabel = "NODE")
    private int node;

    @Option(names = "--with", required = true, paramLabel = "NODE", description = "A node that has joined.")
    private int by;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    NodeReplaceVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (QuorateClient client = connectToDestroy()) {
            output.print(terminal(), client.admin().replaceNode(node, by));
        }
        return ExitCode.OK;
    }
}
