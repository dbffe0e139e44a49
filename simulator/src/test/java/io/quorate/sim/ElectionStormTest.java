/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.fault.ElectionStorm;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
@DisplayName("Hundreds of groups on slow disks")
class ElectionStormTest {
    /** The mutant E83 runs with as many, so the unchanged code must pass at that size. */
    private static final int GROUPS = 600;

    @Test
    @DisplayName(
            "elect leaders in less time than a vote and a first entry would take in 400 groups if each had its own force")
    void electTogether() {
        ElectionStorm.Report report = ElectionStorm.run(1, GROUPS);

        long forcesMillis = 400 * 2L * 3;
        assertTrue(report.afterOutageMillis() < forcesMillis, report::toString);
        assertTrue(report.afterCrashMillis() < forcesMillis / 3, report::toString);
    }
}
