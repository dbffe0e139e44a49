/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.topic;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "topic",
        header = "Create, list, describe, alter, move, delete and restore topics.",
        synopsisSubcommandLabel = "VERB")
public final class TopicVerb extends VerbGroup {
    public TopicVerb(CliContext context) {
        super(context, "quorate topic --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new CreateVerb(context),
                new ListVerb(context),
                new DescribeVerb(context),
                new AlterVerb(context),
                new TrimVerb(context),
                new MoveVerb(context),
                new AcceptLossVerb(context),
                new DeleteVerb(context),
                new TopicRestoreVerb(context));
    }
}
