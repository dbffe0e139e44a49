/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.v1.CheckStopResponse;
import io.quorate.v1.Finding;
import io.quorate.v1.Severity;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "can-stop",
        header = "Ask whether everything is still served if a node stops.",
        description = {
            "Each partition, and the metadata, must keep a caught-up majority and an intact replica. Other nodes that are drained do not count.",
            "Exit code 0 if the node can stop, 3 if not."
        })
final class NodeCanStopVerb extends MaintenanceVerb {
    @Parameters(paramLabel = "NODE")
    private int node;

    @Option(names = "--accept-downtime", description = ACCEPT_DOWNTIME)
    private boolean acceptDowntime;

    @Mixin
    private final TextOutput output = new TextOutput();

    NodeCanStopVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        CheckStopResponse answer;
        try (ClusterCalls cluster = calls()) {
            answer = cluster.checkStop(checked(node), acceptDowntime);
        }
        if (output.isJson()) {
            terminal()
                    .println(Json.write(Json.object(
                            "node",
                            node,
                            "canStop",
                            answer.getCanStop(),
                            "findings",
                            answer.getFindingsList().stream()
                                    .map(NodeCanStopVerb::json)
                                    .toList())));
        } else {
            terminal().println("node " + node + (answer.getCanStop() ? " can stop" : " cannot stop"));
            for (Finding finding : answer.getFindingsList()) {
                terminal().println("  " + finding.getSentence());
                if (finding.getSeverity() == Severity.SEVERITY_OUTAGE) {
                    terminal().say("    " + finding.getRemedy());
                }
            }
        }
        return answer.getCanStop() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private static Map<String, Object> json(Finding finding) {
        return Json.object(
                "cause",
                finding.getCause(),
                "sentence",
                finding.getSentence(),
                "remedy",
                finding.getRemedy(),
                "partitions",
                finding.getPartitionsList());
    }
}
