/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Moment;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.OutputFormat;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.GroupDescription;
import java.time.ZoneId;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show the offset, lag and owner of each partition, and the members.",
        description = "Plain output has one line for each partition, or with --members for each member.")
final class GroupDescribeVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "GROUP")
    private String name;

    @Option(names = "--members", description = "Show only the table of members.")
    private boolean onlyMembers;

    @Mixin
    private final TableOutput output = new TableOutput();

    GroupDescribeVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        GroupDescription group;
        try (QuorateClient client = connect()) {
            group = client.groups().describe(name);
        }
        OutputFormat format = output.format(terminal());
        if (format == OutputFormat.JSON) {
            terminal().println(Json.write(GroupJson.description(group)));
        } else if (onlyMembers) {
            format.print(terminal(), GroupTables.members(group));
        } else if (format == OutputFormat.PLAIN) {
            format.print(terminal(), GroupTables.positions(group));
        } else {
            printEverything(group);
        }
        return ExitCode.OK;
    }

    private void printEverything(GroupDescription group) {
        terminal().println(GroupTables.headline(group));
        group.expireTime().ifPresent(time -> terminal()
                .println("expires at " + Moment.show(time, ZoneId.systemDefault()) + " unless it is used"));
        group.trouble().ifPresent(terminal()::say);
        terminal().println("");
        OutputFormat.TABLE.print(terminal(), GroupTables.positions(group));
        if (!group.members().isEmpty()) {
            terminal().println("");
            OutputFormat.TABLE.print(terminal(), GroupTables.members(group));
        }
    }
}
