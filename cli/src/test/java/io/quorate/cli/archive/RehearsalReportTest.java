/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The report of a rehearsal")
class RehearsalReportTest {
    @Test
    @DisplayName("fails a scheduled job for a problem, and not for a warning")
    void exitCode() {
        RehearsalReport report = new RehearsalReport();
        report.warn("orders/0 is known to be behind");
        assertEquals(0, report.exitCode());
        assertEquals("passed", report.json().get("result"));

        report.problem("orders/0 lacks the offsets 3 to 5");

        assertEquals(3, report.exitCode());
        assertEquals("failed", report.json().get("result"));
    }
}
