/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.client.QuorateClient;
import io.quorate.client.queue.Queues.QueueInfo;
import io.quorate.node.api.QueueSetting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "alter",
        header = "Change the settings or the topics of a queue.",
        description = "Settings that are not named stay as they are.")
final class QueueAlterVerb extends AbstractQueueVerb {
    @Option(names = "--add-topic", paramLabel = "TOPIC", description = "Work off this topic too. May be repeated.")
    private List<String> added = new ArrayList<>();

    @Option(
            names = "--remove-topic",
            paramLabel = "TOPIC",
            description = "Leave this topic, and delete the progress in it. May be repeated.")
    private List<String> removed = new ArrayList<>();

    @Mixin
    private final QueueOptions options = new QueueOptions();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    QueueAlterVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Map<String, String> settings = options.settings();
        if (settings.isEmpty() && added.isEmpty() && removed.isEmpty()) {
            throw CliException.usage("nothing to change", "name a setting or a topic, for example --lock 2m");
        }
        try (QuorateClient client = connectToDestroy()) {
            boolean drops = "drop".equals(settings.get(QueueSetting.DEAD_RECORDS.name()));
            if (!removed.isEmpty() || drops) {
                QueuePrice price = new QueuePrice(status());
                List<String> sentences = new ArrayList<>(drops ? price.ofDroppingDead() : List.of());
                if (!removed.isEmpty()) {
                    sentences.addAll(price.ofRemoval(removed));
                }
                confirmation.require(terminal(), sentences);
            }
            QueueInfo queue = options.withDeadLetterTopic(
                    client, terminal(), () -> client.queues().alter(name, settings, added, removed));
            terminal().println(output.isJson() ? Json.write(QueueOutput.json(queue)) : "altered queue " + name);
            QueueOptions.warnOfDrops(client, terminal(), queue, added);
        }
        return ExitCode.OK;
    }
}
