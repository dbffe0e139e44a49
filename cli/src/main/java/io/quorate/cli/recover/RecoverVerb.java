/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.recover;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "recover",
        header = "Go on after most nodes have lost their disks for good.",
        description = "Stop the survivors, inspect each, make one plan from all reports, and apply it to each.",
        synopsisSubcommandLabel = "VERB")
public final class RecoverVerb extends VerbGroup {
    public RecoverVerb(CliContext context) {
        super(context, "begin with quorate recover inspect DIR on each stopped survivor");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new RecoverInspectVerb(context), new RecoverPlanVerb(context), new RecoverApplyVerb(context));
    }
}
