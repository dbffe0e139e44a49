/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.data.StartingPoint;
import java.time.Instant;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "read",
        header = "Read records, each followed by a newline.",
        description = {
            "Without --follow, it stops at the current end of the partition.",
            "Without a partition, it reads all partitions one after another; with --follow, all at once.",
            "In JSON, a key or value that is not UTF-8 is in keyBase64 or valueBase64. The command applies the"
                    + " filters itself, so it fetches every record.",
            "With --follow it waits through outages, and goes on after the last record. Otherwise it ends after"
                    + " --timeout."
        })
public final class ReadVerb extends AbstractReadVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "TOPIC[/PARTITION][@OFFSET]")
    private String target;

    @Option(
            names = "--from",
            paramLabel = "start|end|OFFSET|TIME|AGO",
            description = {
                "Where to begin. A TIME is 2026-03-01, \"2026-03-01 12:00\" or yesterday, and local unless it names its"
                        + " zone. AGO is 15m or 1h30m.",
                "Default: the offset of the argument, else start."
            })
    private @Nullable String from;

    @Option(
            names = {"-f", "--follow"},
            description = "Wait for further records instead of ending.")
    private boolean follow;

    public ReadVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget where = target(target);
        StartingPoint start = StartingPoint.of(where.offset(), from, Instant.now(), ZoneId.systemDefault());
        start.remark().ifPresent(terminal()::error);
        return read(where, start.position(), follow);
    }

    @Override
    boolean namesStart() {
        return from != null;
    }
}
