/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.deadletter;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.VerbGroup;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
        name = "dead-letters",
        header = "Show the records that consumers and queues have given up, and send them back.",
        synopsisSubcommandLabel = "VERB")
public final class DeadLettersVerb extends VerbGroup {
    private DeadLettersVerb(CliContext context) {
        super(context, "quorate dead-letters --help lists them");
    }

    public static CommandLine create(CliContext context) {
        return new CommandLine(new DeadLettersVerb(context))
                .addSubcommand(new DeadLettersListVerb(context))
                .addSubcommand(new DeadLettersResendVerb(context));
    }
}
