/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.cli.base.CliContext;
import io.quorate.logstore.LogInspection;
import io.quorate.logstore.LogReport;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        header = "Read all files, and report damage.",
        description = {
            "Checks every entry, every sidecar, term and vote, every snapshot, every pack and the journal. Repairs nothing.",
            "Exit code 3 if there is damage, 5 if the node is running. Normal traces of a crash are not damage."
        })
final class VerifyVerb extends AbstractReportVerb {
    @Option(
            names = "--records",
            description = "Also decompress every batch and parse its records, as a reader does. A node does neither.")
    private boolean records;

    VerifyVerb(CliContext context) {
        super(context);
    }

    @Override
    BaseReport.Depth depth() {
        return records ? BaseReport.Depth.RECORDS : BaseReport.Depth.ALL_BYTES;
    }

    @Override
    LogReport report(LogInspection log, LogInspection.Progress progress) throws IOException {
        LogReport report = log.verify(progress);
        // The entries of a log that a start would refuse may have another owner or a newer format.
        return records && report.nextStart().refusal().isEmpty() ? RecordCheck.extend(report, log) : report;
    }
}
