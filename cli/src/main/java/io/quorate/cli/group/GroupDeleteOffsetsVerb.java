/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupPosition;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete-offsets",
        header = "Delete a group's offsets in topics that no member reads.",
        description = "These topics then no longer count for its lag. The deleted offsets are printed.")
final class GroupDeleteOffsetsVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "GROUP")
    private String name;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "TOPIC")
    private List<String> topics = List.of();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TableOutput output = new TableOutput();

    GroupDeleteOffsetsVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        List<Checkpoint> before;
        try (QuorateClient client = connectToDestroy()) {
            // A request for the offsets would wait while a transaction has some.
            List<GroupPosition> positions = client.groups().describe(name).positions().stream()
                    .filter(position -> topics.contains(position.partition().topic()))
                    .toList();
            confirmation.require(terminal(), GroupPrice.ofDeletion(name, positions));
            before = positions.stream()
                    .flatMap(position -> position.checkpoint().stream())
                    .toList();
            client.groups().deleteOffsets(name, topics);
        }
        if (output.isJson()) {
            terminal().println(Json.write(Json.object("name", name, "partitions", GroupJson.deleted(before))));
        } else if (before.isEmpty()) {
            terminal().error("group " + name + " has no offsets in " + String.join(", ", topics));
        } else {
            output.format(terminal()).print(terminal(), GroupTables.deleted(before));
        }
        return ExitCode.OK;
    }
}
