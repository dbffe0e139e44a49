/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "group", header = "List, describe, reset and delete consumer groups.", synopsisSubcommandLabel = "VERB")
public final class GroupVerb extends VerbGroup {
    public GroupVerb(CliContext context) {
        super(context, "quorate group --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new GroupListVerb(context),
                new GroupDescribeVerb(context),
                new GroupResetVerb(context),
                new GroupDeleteOffsetsVerb(context),
                new GroupDeleteVerb(context));
    }
}
