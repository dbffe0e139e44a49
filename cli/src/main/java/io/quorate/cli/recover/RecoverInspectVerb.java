/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.recover;

import io.quorate.cli.base.CliContext;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.cluster.recovery.Recovery;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "inspect",
        header = "Print the report of a stopped survivor.",
        description = "It reads every log and changes nothing. The report has no records and no secrets.")
final class RecoverInspectVerb extends RecoveryStep {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "DIR", description = "The node's data.dir.")
    private Path directory;

    RecoverInspectVerb(CliContext context) {
        super(context);
    }

    @Override
    void run() {
        Recovery.Report report = onDirectory(directory, path -> Recovery.inspect(new NioDisk(), path));
        print(report.summary(), report.line());
    }
}
