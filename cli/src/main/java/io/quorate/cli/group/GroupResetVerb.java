/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.data.StartingPoint;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.Groups;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.client.consumer.TopicPartition;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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

    @Option(
            names = "--to",
            paramLabel = "start|end|OFFSET|TIME|AGO",
            description = "Where the group goes on, as in read --from.")
    private @Nullable String to;

    @Option(names = "--dry-run", description = "Only show the new offsets. The group may have members.")
    private boolean dryRun;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TableOutput output = new TableOutput();

    GroupResetVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        List<PartitionTarget> named =
                targets.stream().map(PartitionTarget::parse).toList();
        Optional<Position> common = commonPosition(named);
        try (QuorateClient client = dryRun ? connect() : connectToDestroy()) {
            List<OffsetReset> resets = named.isEmpty()
                    ? List.of(OffsetReset.all(common.orElseThrow()))
                    : named.stream()
                            .map(target -> resetOf(client, target, common))
                            .toList();
            Map<TopicPartition, Long> before = committed(client.groups());
            // A group without offsets has none to lose.
            if (!dryRun && !before.isEmpty()) {
                confirmation.require(
                        terminal(),
                        GroupPrice.ofReset(name, before, client.groups().previewReset(name, resets)));
            }
            print(
                    before,
                    dryRun
                            ? client.groups().previewReset(name, resets)
                            : client.groups().reset(name, resets));
        }
        if (dryRun) {
            terminal().flush();
            terminal().error("dry run: nothing was changed");
        }
        return ExitCode.OK;
    }

    /** The position that {@code --to} names; empty if each argument has its own offset. */
    private Optional<Position> commonPosition(List<PartitionTarget> named) {
        if (to == null) {
            if (named.isEmpty()
                    || named.stream().anyMatch(target -> target.offset().isEmpty())) {
                throw CliException.usage(
                        "the new position is missing", "for example --to start, --to 15m, or orders/3@1200");
            }
            return Optional.empty();
        }
        if (named.stream().anyMatch(target -> target.offset().isPresent())) {
            throw CliException.usage("both an argument and --to name the new position", "name it once");
        }
        StartingPoint point = StartingPoint.parse("--to", to, Instant.now(), ZoneId.systemDefault());
        point.remark().ifPresent(terminal()::error);
        if (named.isEmpty() && point.position() instanceof Position.Offset) {
            throw CliException.usage("each partition has its own offsets", "name a partition, for example orders/3");
        }
        return Optional.of(point.position());
    }

    private static OffsetReset resetOf(QuorateClient client, PartitionTarget target, Optional<Position> common) {
        Position position =
                common.orElseGet(() -> Position.offset(target.offset().orElseThrow()));
        return position instanceof Position.Offset
                ? OffsetReset.of(target.topic(), target.onlyPartition(client), position)
                : new OffsetReset(Optional.of(target.topic()), target.partition(), position);
    }

    private Map<TopicPartition, Long> committed(Groups groups) {
        try {
            return groups.describe(name).positions().stream()
                    .flatMap(position -> position.checkpoint().stream())
                    .collect(Collectors.toMap(Checkpoint::partition, Checkpoint::nextOffset));
        } catch (QuorateException e) {
            if (e.kind() != QuorateException.Kind.UNKNOWN_GROUP || targets.isEmpty()) {
                throw e;
            }
            // The name may be misspelled.
            terminal().error("there is no group " + name + " yet: a reset creates it");
            return Map.of();
        }
    }

    private void print(Map<TopicPartition, Long> before, List<GroupPosition> after) {
        if (output.isJson()) {
            terminal()
                    .println(Json.write(
                            Json.object("name", name, "dryRun", dryRun, "partitions", GroupJson.reset(before, after))));
        } else {
            output.format(terminal()).print(terminal(), GroupTables.reset(before, after));
        }
    }
}
