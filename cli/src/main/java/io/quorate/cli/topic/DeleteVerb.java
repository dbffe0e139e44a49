/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.topic;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.queue.UnfinishedWork;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        header = "Delete a topic and all its records, for good unless they are archived.")
final class DeleteVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "TOPIC")
    private String name;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private TopicOutput output = new TopicOutput();

    DeleteVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (QuorateClient client = connectToDestroy()) {
            TopicPrice price = new TopicPrice(client, name, timeout());
            UnfinishedWork work = new UnfinishedWork(clientConfig(), bootstrap().addresses(), timeout());
            confirmation.require(terminal(), work.addTo(price.ofDeletion(), name));
            client.admin().deleteTopic(name);
        }
        terminal().println(output.isJson() ? Json.write(Json.object("deleted", name)) : "deleted topic " + name);
        return ExitCode.OK;
    }
}
