/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.topic;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.nodes.ChangeOutput;
import io.quorate.client.QuorateClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "move",
        header = "Move the replicas of a partition to other nodes.",
        description = {
            "New replicas are filled first. Old ones are removed only then. quorate topic describe shows the progress.",
            "It does what you say, even against the spread over zones. The next rebalance may undo the move."
        })
final class MoveVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "TOPIC[/PARTITION]", description = "For example orders/3.")
    private String target;

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Option(
            names = "--replicas",
            required = true,
            split = ",",
            paramLabel = "NODE",
            description = "The new nodes, as many as now. The first one is preferred as leader.")
    private List<Integer> replicas;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    MoveVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget partition = PartitionTarget.parseWithoutOffset(target);
        try (QuorateClient client = connectToDestroy()) {
            output.print(
                    terminal(),
                    client.admin().movePartition(partition.topic(), partition.onlyPartition(client), replicas));
        }
        return ExitCode.OK;
    }
}
