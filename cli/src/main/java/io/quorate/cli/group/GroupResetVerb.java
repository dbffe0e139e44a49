/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.ResetOptions;
import io.quorate.cli.data.ResetTargets;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.Groups;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.client.consumer.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset",
        header = "Move a group's offsets in topics that no member reads, forwards or back.",
        description = "All offsets move, or none. The old ones are printed beside the new ones.")
final class GroupResetVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "GROUP")
    private String name;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "TOPIC[/PARTITION][@OFFSET]",
            description = "Default: every topic for which the group has offsets.")
    private List<String> targets = List.of();

    @Mixin
    private final ResetOptions options = new ResetOptions();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TableOutput output = new TableOutput();

    GroupResetVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        ResetTargets wanted = options.targets(targets, terminal());
        try (QuorateClient client = options.isDryRun() ? connect() : connectToDestroy()) {
            List<OffsetReset> resets = wanted.resets(client);
            List<GroupPosition> positions = positions(client.groups());
            Map<TopicPartition, Long> before = positions.stream()
                    .flatMap(position -> position.checkpoint().stream())
                    .collect(Collectors.toMap(Checkpoint::partition, Checkpoint::nextOffset));
            // A group without offsets has none to lose.
            if (!options.isDryRun() && !before.isEmpty()) {
                confirmation.require(
                        terminal(),
                        GroupPrice.ofReset(name, positions, client.groups().previewReset(name, resets)));
            }
            print(
                    before,
                    options.isDryRun()
                            ? client.groups().previewReset(name, resets)
                            : client.groups().reset(name, resets));
        }
        options.noteDryRun(terminal());
        return ExitCode.OK;
    }

    private List<GroupPosition> positions(Groups groups) {
        try {
            return groups.describe(name).positions();
        } catch (QuorateException e) {
            if (e.kind() != QuorateException.Kind.UNKNOWN_GROUP || targets.isEmpty()) {
                throw e;
            }
            // The name may be misspelled.
            terminal().error("there is no group " + name + " yet: a reset creates it");
            return List.of();
        }
    }

    private void print(Map<TopicPartition, Long> before, List<GroupPosition> after) {
        if (output.isJson()) {
            terminal()
                    .println(Json.write(Json.object(
                            "name", name, "dryRun", options.isDryRun(), "partitions", GroupJson.reset(before, after))));
        } else {
            output.format(terminal()).print(terminal(), GroupTables.reset(before, after));
        }
    }
}
