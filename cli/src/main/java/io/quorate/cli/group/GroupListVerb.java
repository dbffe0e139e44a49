/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.GroupSummary;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        header = "List all consumer groups.",
        description = {"The columns are name, kind, state, members, generation and coordinator."})
final class GroupListVerb extends ClientVerb {
    @Mixin
    private final TableOutput output = new TableOutput();

    GroupListVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        List<GroupSummary> groups;
        try (QuorateClient client = connect()) {
            groups = client.groups().list();
        }
        if (output.isJson()) {
            terminal()
                    .println(Json.write(Json.object(
                            "groups", groups.stream().map(GroupJson::summary).toList())));
        } else {
            output.format(terminal()).print(terminal(), GroupTables.groups(groups));
        }
        return ExitCode.OK;
    }
}
