/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "log",
        header = "Examine the files of a stopped node, or settle its journal.",
        synopsisSubcommandLabel = "VERB")
public final class LogVerb extends VerbGroup {
    public LogVerb(CliContext context) {
        super(context, "quorate log inspect DIR shows what a data directory holds");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new InspectVerb(context), new VerifyVerb(context), new DumpVerb(context), new SettleVerb(context));
    }
}
