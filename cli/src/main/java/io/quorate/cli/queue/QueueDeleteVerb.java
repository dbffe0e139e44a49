/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "delete",
        aliases = "rm",
        header = "Delete a queue and its progress, for good. The records stay in their topics.")
final class QueueDeleteVerb extends AbstractQueueVerb {
    @Mixin
    private final Confirmation confirmation = new Confirmation();

    QueueDeleteVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (QuorateClient client = connectToDestroy()) {
            confirmation.require(terminal(), new QueuePrice(status()).ofDeletion());
            client.queues().delete(name);
        }
        terminal().println(output.isJson() ? Json.write(Json.object("deleted", name)) : "deleted queue " + name);
        return ExitCode.OK;
    }
}
