/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "archive",
        header = "Work with the archive in a bucket or a directory.",
        description = "These verbs go to the bucket itself, and need no running node.",
        synopsisSubcommandLabel = "VERB")
public final class ArchiveVerb extends VerbGroup {

    public ArchiveVerb(CliContext context) {
        super(context, "quorate archive --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new CheckVerb(context),
                new ListVerb(context),
                new VerifyVerb(context),
                new RestoreVerb(context),
                new RehearseVerb(context));
    }
}
