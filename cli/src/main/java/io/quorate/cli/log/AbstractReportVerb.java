/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.OutputFormat;
import io.quorate.logstore.DirectoryInspection;
import io.quorate.logstore.Finding;
import io.quorate.logstore.LogInspection;
import io.quorate.logstore.LogReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Prints a report on each group, one after another. */
abstract class AbstractReportVerb extends AbstractLogVerb {
    AbstractReportVerb(CliContext context) {
        super(context);
    }

    abstract LogReport report(LogInspection log, LogInspection.Progress progress) throws IOException;

    abstract BaseReport.Depth depth();

    @Override
    final int look(DirectoryInspection found) throws IOException {
        List<Long> groups = groups(found);
        ReportText text = new ReportText(terminal(), format());
        boolean json = format() == OutputFormat.JSON;
        List<Object> documents = new ArrayList<>();
        int damaged = 0;
        if (!json) {
            text.printHead(found);
        }
        if (found.owner().isPresent()) {
            for (long group : groups) {
                LogReport report = report(found.group(group));
                Optional<BaseReport> base = baseOf(found, report);
                boolean isDamaged = report.isDamaged()
                        || base.filter(its -> !its.findings().isEmpty()).isPresent();
                damaged += isDamaged ? 1 : 0;
                if (json) {
                    Map<String, Object> document = ReportJson.of(report);
                    document.put("damaged", isDamaged);
                    base.ifPresent(its -> document.put("base", its.json()));
                    documents.add(document);
                } else {
                    text.print(report);
                    base.ifPresent(text::print);
                }
            }
        }
        if (json) {
            terminal().println(Json.write(document(found, documents, damaged)));
        } else {
            text.printSummary(found, groups.size(), damaged);
        }
        return damaged > 0
                        || found.isJournalDamaged()
                        || found.identityProblem().isPresent()
                ? ExitCode.UNHEALTHY
                : ExitCode.OK;
    }

    private LogReport report(LogInspection log) throws IOException {
        try (FileProgress progress = new FileProgress(terminal())) {
            return report(log, progress::at);
        }
    }

    private Optional<BaseReport> baseOf(DirectoryInspection found, LogReport log) {
        long startOffset = log.segments().stream()
                .filter(segment -> segment.state() != LogReport.SegmentState.TRIMMED)
                .mapToLong(segment -> Math.max(0, segment.firstOffset()))
                .findFirst()
                .orElse(0);
        try (FileProgress progress = new FileProgress(terminal())) {
            return BaseReport.of(found.root(), log.group(), startOffset, depth(), progress::at);
        }
    }

    private static Map<String, Object> document(DirectoryInspection found, List<Object> groups, int damaged) {
        return Json.object(
                "directory",
                found.root().toString(),
                "clusterId",
                found.owner().map(DirectoryInspection.Owner::clusterId).orElse(null),
                "nodeId",
                found.owner().map(DirectoryInspection.Owner::nodeId).orElse(null),
                "incarnation",
                found.owner()
                        .flatMap(DirectoryInspection.Owner::incarnation)
                        .map(Long::toHexString)
                        .orElse(null),
                "identityProblem",
                found.identityProblem().map(Finding::what).orElse(null),
                "journalFindings",
                found.journalFindings().stream().map(ReportJson::of).toList(),
                "damagedGroups",
                damaged,
                "groups",
                groups);
    }
}
