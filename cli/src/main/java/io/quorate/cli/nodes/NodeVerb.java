/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "node",
        header = "List, add, drain, remove, replace and readmit nodes of the cluster.",
        description = "A change continues after the verb has ended; quorate cluster status shows its progress.",
        synopsisSubcommandLabel = "VERB")
public final class NodeVerb extends VerbGroup {
    public NodeVerb(CliContext context) {
        super(context, "quorate node --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new NodeListVerb(context),
                new NodeAddVerb(context),
                new NodeCanStopVerb(context),
                new NodeDrainVerb(context),
                new NodeUndrainVerb(context),
                new NodeRemoveVerb(context),
                new NodeReplaceVerb(context),
                new NodeReadmitVerb(context),
                new NodeAdoptVerb(context));
    }
}
