/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.log;

import io.quorate.logstore.Finding;
import io.quorate.logstore.LogInspection;
import io.quorate.logstore.LogInspection.EntryVisitor;
import io.quorate.logstore.LogInspection.StoredEntry;
import io.quorate.logstore.LogReport;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.Payload;
import io.quorate.wire.Holes;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Finds batches that are stored intact, but that readers refuse because their producer has encoded them wrongly. */
final class RecordCheck implements EntryVisitor {
    private static final int MAX_FINDINGS = 1_000;

    private final List<Finding> findings;
    private long leftOut;

    private RecordCheck(List<Finding> earlier) {
        findings = new ArrayList<>(earlier);
    }

    /** Returns the report with one more finding for each such batch of the log. */
    static LogReport extend(LogReport report, LogInspection log) throws IOException {
        RecordCheck check = new RecordCheck(report.findings());
        log.entries(1, Long.MAX_VALUE, true, check);
        return new LogReport(
                report.group(),
                report.directory(),
                report.hardState(),
                report.segments(),
                report.snapshots(),
                report.otherFiles(),
                check.findings,
                report.moreFindings() + check.leftOut,
                report.moreDamage() + check.leftOut,
                report.nextStart(),
                report.journal());
    }

    @Override
    public boolean onEntry(StoredEntry entry) {
        if (entry.isIntact() && entry.typeCode() == EntryType.RECORDS.code()) {
            entry.payload().ifPresent(batch -> check(entry, batch));
        }
        return true;
    }

    private void check(StoredEntry entry, Payload batch) {
        if (Holes.isSkip(batch.array(), batch.arrayOffset(), batch.size(), entry.recordCount())) {
            return;
        }
        int holes = Holes.countIn(batch.array(), batch.arrayOffset(), batch.size());
        try {
            RecordCursor cursor = RecordBatch.at(0, holes, batch.array(), batch.arrayOffset(), batch.size())
                    .cursor();
            while (cursor.next()) {
                // The cursor checks each record that it passes.
            }
        } catch (InvalidBatchException invalid) {
            if (findings.size() >= MAX_FINDINGS) {
                leftOut++;
                return;
            }
            String what = "the producer sent an invalid batch at offset " + entry.baseOffset()
                    + ", and readers must skip to offset " + (entry.baseOffset() + entry.recordCount()) + ": "
                    + invalid.getMessage();
            findings.add(new Finding(Finding.Severity.DAMAGE, entry.file(), entry.position(), entry.index(), what));
        }
    }

    /** The report has this damage already. */
    @Override
    public boolean onUnreadable(Path file, long from, long to) {
        return true;
    }
}
