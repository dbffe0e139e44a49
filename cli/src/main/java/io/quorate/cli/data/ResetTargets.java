/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.Terminal;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.OffsetReset;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The arguments of a verb that resets a group or a queue. No argument means all its topics. */
public record ResetTargets(List<PartitionTarget> named, Optional<Position> common) {
    static ResetTargets parse(List<String> arguments, @Nullable String to, Terminal terminal) {
        List<PartitionTarget> named =
                arguments.stream().map(PartitionTarget::parse).toList();
        return new ResetTargets(named, commonPosition(named, to, terminal));
    }

    public List<OffsetReset> resets(QuorateClient client) {
        return named.isEmpty()
                ? List.of(OffsetReset.all(common.orElseThrow()))
                : named.stream().map(target -> resetOf(client, target)).toList();
    }

    /** The position that {@code --to} names; empty if each argument has its own offset. */
    private static Optional<Position> commonPosition(
            List<PartitionTarget> named, @Nullable String to, Terminal terminal) {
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
        point.remark().ifPresent(terminal::error);
        if (named.isEmpty() && point.position() instanceof Position.Offset) {
            throw CliException.usage("each partition has its own offsets", "name a partition, for example orders/3");
        }
        return Optional.of(point.position());
    }

    private OffsetReset resetOf(QuorateClient client, PartitionTarget target) {
        Position position =
                common.orElseGet(() -> Position.offset(target.offset().orElseThrow()));
        return position instanceof Position.Offset
                ? OffsetReset.of(target.topic(), target.onlyPartition(client), position)
                : new OffsetReset(Optional.of(target.topic()), target.partition(), position);
    }
}
