/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.local.DevState;
import io.quorate.cli.output.Json;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "isolate",
        header = "Cut one node off from all others, in both directions.",
        description =
                "Clients still reach it: they see a leader that has lost its majority. Only one node can be isolated.")
final class IsolateVerb extends RunningDevVerb {
    @Parameters(paramLabel = "NODE")
    private int id;

    IsolateVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        DevState state = directory().running();
        liveNode(state, id);
        List<Integer> unreached = Isolation.set(directory(), state, id);
        List<String> sentences = new ArrayList<>();
        sentences.add("node " + id + " is cut off from the others; quorate dev heal reconnects all nodes");
        if (!unreached.isEmpty()) {
            sentences.add("not reached, since they are not running: " + unreached);
        }
        report(sentences, Json.object("isolated", id, "notTold", unreached));
        return ExitCode.OK;
    }
}
