/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.queue.Queues.QueueInfo;
import io.quorate.node.api.QueueSetting;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Create a queue, which gives each record of its topics to one worker at a time.",
        description = "It starts at the earliest record. A record that fails comes again after a back-off.")
final class QueueCreateVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "QUEUE")
    private String name;

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "TOPIC", description = "The topics to work off.")
    private List<String> topics = List.of();

    @Option(names = "--order-by-key", description = "A record waits until the earlier ones with its key are finished.")
    private boolean isOrdered;

    @Mixin
    private final QueueOptions options = new QueueOptions();

    @Mixin
    private final TableOutput output = new TableOutput();

    QueueCreateVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Map<String, String> settings = options.settings();
        QueueOptions.add(settings, QueueSetting.ORDER, isOrdered ? "key" : null);
        try (QuorateClient client = connect()) {
            QueueInfo queue = options.withDeadLetterTopic(
                    client, terminal(), () -> client.queues().create(name, topics, settings));
            terminal().println(output.isJson() ? Json.write(QueueOutput.json(queue)) : "created queue " + name);
            QueueOptions.warnOfDrops(client, terminal(), queue, topics);
        }
        return ExitCode.OK;
    }
}
