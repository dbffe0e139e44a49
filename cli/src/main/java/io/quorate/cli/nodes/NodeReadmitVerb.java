/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "readmit",
        header = "Admit a node that has lost its disk again, as a new member.",
        description = {
            "Make sure that its old disk does not come back: two machines must never have the same id.",
            "The new member gets its replicas from the other nodes. A partition that has no other replica stays down, and"
                    + " only the old directory has its records. So put that directory back instead, if it is intact.",
            "A node that has lost only its journal keeps such partitions, after quorate log settle --accept-loss."
        })
final class NodeReadmitVerb extends ClientVerb {
    @Parameters(paramLabel = "NODE")
    private int node;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    NodeReadmitVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (QuorateClient client = connectToDestroy()) {
            output.print(terminal(), client.admin().readmitNode(node));
        }
        return ExitCode.OK;
    }
}
