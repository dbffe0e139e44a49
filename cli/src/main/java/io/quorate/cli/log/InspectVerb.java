/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.cli.base.CliContext;
import io.quorate.logstore.DirectoryInspection;
import io.quorate.logstore.LogInspection;
import io.quorate.logstore.LogReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
        name = "inspect",
        header = "Show owner, term and vote, segments, snapshots and packs of a data directory.",
        description = {
            "Reads the same files as a start of the node. It reads only headers and sidecars of sealed segments; verify reads all.",
            "Exit code 3 if there is damage, 5 if the node is running."
        })
public final class InspectVerb extends AbstractReportVerb {
    InspectVerb(CliContext context) {
        super(context);
    }

    /** Empty if the directory has lost its identity. Fails as the verb does, for example if the node runs. */
    public static Optional<DirectoryInspection.Owner> ownerOf(CliContext context, Path directory) {
        return of(context, directory).open(DirectoryInspection::owner);
    }

    /** Runs the verb. Damage is a part of its output, and no error. */
    public static void print(CliContext context, Path directory) {
        of(context, directory).call();
    }

    private static InspectVerb of(CliContext context, Path directory) {
        return CommandLine.populateCommand(
                new InspectVerb(context), directory.toAbsolutePath().toString());
    }

    @Override
    BaseReport.Depth depth() {
        return BaseReport.Depth.MANIFEST;
    }

    @Override
    LogReport report(LogInspection log, LogInspection.Progress progress) throws IOException {
        return log.inspect(progress);
    }
}
