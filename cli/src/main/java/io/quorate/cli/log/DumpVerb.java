/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.logstore.DirectoryInspection;
import io.quorate.logstore.LogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "dump",
        header = "Print the entries of one group's log.",
        description = {
            "One line each: index, term, type, first offset, records, timestamp, position, payload bytes, checksum, state.",
            "The packed batches of a compacted topic come first, unless --from is given. They have no index.",
            "Without --records payloads are not read. Exit code 3 if an entry is damaged or missing."
        })
final class DumpVerb extends AbstractLogVerb {
    @Option(
            names = "--from",
            paramLabel = "INDEX",
            defaultValue = "1",
            description = "First entry. Default: ${DEFAULT-VALUE}.")
    private long from;

    @Option(names = "--to", paramLabel = "INDEX", description = "Last entry. Default: the end of the log.")
    private @Nullable Long to;

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "N",
            description = "Maximum number of entries.")
    private @Nullable Long limit;

    @Option(
            names = "--records",
            description = "Read and verify payloads, and show the records of batches and the commands of queues.")
    private boolean records;

    DumpVerb(CliContext context) {
        super(context);
    }

    @Override
    int look(DirectoryInspection found) throws IOException {
        if (from < 1 || (to != null && to < from) || (limit != null && limit < 0)) {
            throw CliException.usage(
                    "--from and --limit cannot be negative, and --to cannot be below --from", "indexes begin at 1");
        }
        List<Long> groups = groups(found);
        if (groups.size() != 1) {
            throw CliException.usage(
                    found.root() + " holds groups " + groups + ", and dump shows only one",
                    "choose one with --group ID");
        }
        if (found.owner().isEmpty()) {
            throw CliException.precondition(
                    "DATA_DIRECTORY",
                    found.identityProblem().orElseThrow().what(),
                    "name the owner of the log with --cluster and --node");
        }
        LogInspection log = found.group(groups.get(0));
        EntryPrinter printer = new EntryPrinter(terminal(), format(), records, limit == null ? Long.MAX_VALUE : limit);
        if ((limit == null || limit > 0) && (from > 1 || printBase(found, log, printer))) {
            log.entries(from, to == null ? Long.MAX_VALUE : to, records, printer);
        }
        return printer.sawDamage() ? ExitCode.UNHEALTHY : ExitCode.OK;
    }

    /** Prints the batches before the log's first entry, so each record appears once. Returns whether to go on. */
    private static boolean printBase(DirectoryInspection found, LogInspection log, EntryPrinter printer)
            throws IOException {
        long[] logStart = {Long.MAX_VALUE};
        log.entries(1, Long.MAX_VALUE, false, new LogInspection.EntryVisitor() {
            @Override
            public boolean onEntry(LogInspection.StoredEntry entry) {
                logStart[0] = entry.baseOffset();
                return false;
            }

            @Override
            public boolean onUnreadable(Path file, long position, long end) {
                return true;
            }
        });
        return BaseReport.of(
                        found.root(), log.group(), logStart[0], BaseReport.Depth.MANIFEST, LogInspection.Progress.NONE)
                .map(base -> printer.printBase(base, logStart[0]))
                .orElse(true);
    }
}
