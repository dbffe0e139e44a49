/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.deadletter;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "dead-letters",
        header = "Show the records that consumers and queues have given up, and send them back.",
        synopsisSubcommandLabel = "VERB")
public final class DeadLettersVerb extends VerbGroup {
    public DeadLettersVerb(CliContext context) {
        super(context, "quorate dead-letters --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new DeadLettersListVerb(context), new DeadLettersResendVerb(context));
    }
}
