/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.v1.ChangeClusterRequest;
import io.quorate.v1.CheckStopResponse;
import io.quorate.v1.DrainNode;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        header = "Move all leaderships away from a node, and keep them away.",
        description = {
            "The node keeps its replicas. It stays drained through restarts, until quorate node undrain.",
            "It still leads a partition that no other replica can lead."
        })
final class NodeDrainVerb extends MaintenanceVerb {
    @Parameters(paramLabel = "NODE")
    private int node;

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            defaultValue = "1m",
            description = "How long the leaderships may take to move. Default: ${DEFAULT-VALUE}.")
    private Duration wait;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    NodeDrainVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (ClusterCalls cluster = calls()) {
            Patience patience = new Patience(wait);
            // An older node would call the change invalid. This question gets a clearer refusal.
            cluster.checkStop(checked(node), true);
            cluster.change(ChangeClusterRequest.newBuilder()
                    .setDrainNode(DrainNode.newBuilder().setNodeId(node)));
            try {
                patience.await(() -> whyNotDrained(node, cluster.checkStop(node, true)), terminal()::error);
            } catch (CliException e) {
                throw e.withAdvice("the drain goes on until quorate node undrain " + node);
            }
            output.print(terminal(), "node " + node + " is drained after " + patience.elapsed());
        }
        return ExitCode.OK;
    }

    static Optional<String> whyNotDrained(int node, CheckStopResponse state) {
        if (!state.getDrained()) {
            return Optional.of("another command has ended the drain of node " + node);
        }
        return state.getLeads() == 0
                ? Optional.empty()
                : Optional.of("node " + node + " has " + state.getLeads()
                        + " leaderships left; only a replica that is caught up, intact and not drained can take one");
    }
}
