/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(name = "delete", aliases = "rm", header = "Delete a group without members and its offsets, for good.")
final class GroupDeleteVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "GROUP")
    private String name;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TableOutput output = new TableOutput();

    GroupDeleteVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (QuorateClient client = connectToDestroy()) {
            confirmation.require(
                    terminal(),
                    GroupPrice.orUncounted(
                            () -> GroupPrice.ofDeletion(
                                    name, client.groups().describe(name).positions()),
                            "this deletes the offsets of " + name + ", for good"));
            client.groups().delete(name);
        }
        terminal().println(output.isJson() ? Json.write(Json.object("deleted", name)) : "deleted group " + name);
        return ExitCode.OK;
    }
}
