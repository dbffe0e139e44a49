/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.client.ReaderConfig.Position;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "tail", header = "Follow new records: the same as read --follow --from end.")
public final class TailVerb extends AbstractReadVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "TOPIC[/PARTITION]")
    private String target;

    public TailVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget where = target(target);
        if (where.offset().isPresent()) {
            throw CliException.usage("tail begins at the end", "quorate read --follow begins at an offset");
        }
        return read(where, Position.latest(), true);
    }

    @Override
    boolean namesStart() {
        return false;
    }
}
