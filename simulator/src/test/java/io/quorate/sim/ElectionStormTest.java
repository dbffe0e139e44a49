/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.fault.ElectionStorm;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Hundreds of groups on slow disks")
class ElectionStormTest {
    /** So many that the bounds lie above the two election timeouts in which a silent crash is noticed. */
    private static final int GROUPS = 600;

    @Test
    @DisplayName("elect leaders in less time than a vote and a first entry would take if each had its own force")
    void electTogether() {
        ElectionStorm.Report report = ElectionStorm.run(1, GROUPS);

        long forcesMillis = GROUPS * 2 * 3;
        assertTrue(report.afterOutageMillis() < forcesMillis, report::toString);
        assertTrue(report.afterCrashMillis() < forcesMillis / 3, report::toString);
    }
}
