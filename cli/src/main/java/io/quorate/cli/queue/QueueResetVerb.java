/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.ResetOptions;
import io.quorate.cli.data.ResetTargets;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset",
        header = "Start a queue anew at another place, forwards or back.",
        description = "All records from there on are delivered, even finished ones. Running records lose their locks.")
final class QueueResetVerb extends AbstractQueueVerb {
    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "TOPIC[/PARTITION][@OFFSET]",
            description = "Default: all topics of the queue.")
    private List<String> targets = List.of();

    @Mixin
    private final ResetOptions options = new ResetOptions();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    QueueResetVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        ResetTargets wanted = options.targets(targets, terminal());
        try (QuorateClient client = options.isDryRun() ? connect() : connectToDestroy()) {
            List<OffsetReset> resets = wanted.resets(client);
            requireOwnTopics(client.queues().describe(name).topics(), resets);
            Map<TopicPartition, Long> planned = client.queues().previewReset(name, resets);
            List<String> price = new QueuePrice(status()).ofReset(planned);
            planned.entrySet().stream()
                    .filter(start -> start.getValue() > 0)
                    .map(start -> start.getKey().topic())
                    .distinct()
                    .forEach(topic -> QueueOptions.warnOfLateStart(client, terminal(), name, topic));
            if (options.isDryRun()) {
                price.forEach(terminal()::error);
                print(planned);
                options.noteDryRun(terminal());
            } else {
                confirmation.require(terminal(), price);
                print(client.queues().reset(name, resets));
            }
        }
        return ExitCode.OK;
    }

    /** The cluster would add another topic to the queue, as Kafka's tools expect. Its records would become jobs. */
    private void requireOwnTopics(List<String> own, List<OffsetReset> resets) {
        for (OffsetReset reset : resets) {
            reset.topic().filter(topic -> !own.contains(topic)).ifPresent(topic -> {
                throw CliException.notFound(
                        "UNKNOWN_QUEUE",
                        "queue " + Json.write(name) + " does not have the topic " + topic,
                        "quorate queue list shows the topics of each queue");
            });
        }
    }

    private void print(Map<TopicPartition, Long> starts) {
        Table table = new Table("PARTITION", ">START");
        List<Object> rows = new ArrayList<>();
        starts.forEach((at, offset) -> {
            table.row(at.topic() + "/" + at.partition(), offset);
            rows.add(Json.object("topic", at.topic(), "partition", at.partition(), "offset", offset));
        });
        output.print(terminal(), table, Json.object("name", name, "dryRun", options.isDryRun(), "partitions", rows));
    }
}
