/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.VerbGroup;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(name = "queue", header = "Manage work queues, and work them off.", synopsisSubcommandLabel = "VERB")
public final class QueueVerb extends VerbGroup {
    private QueueVerb(CliContext context) {
        super(context, "quorate queue --help lists them");
    }

    public static CommandLine create(CliContext context) {
        return new CommandLine(new QueueVerb(context))
                .addSubcommand(new QueueCreateVerb(context))
                .addSubcommand(new QueueWorkVerb(context))
                .addSubcommand(new QueueListVerb(context))
                .addSubcommand(new QueueDescribeVerb(context))
                .addSubcommand(new QueueAlterVerb(context))
                .addSubcommand(new QueueResetVerb(context))
                .addSubcommand(new QueueDeleteVerb(context));
    }
}
