/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.fault.ElectionStorm;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("simulation")
@DisplayName("Hundreds of groups on slow disks")
class ElectionStormTest {
    /** The mutant E83 runs with 600 groups, so the unchanged code must pass at that size too. */
    @ParameterizedTest(name = "{0} groups")
    @ValueSource(ints = {400, 600})
    @DisplayName("elect leaders in less time than a vote and a first entry would take if each had its own force")
    void electTogether(int groups) {
        ElectionStorm.Report report = ElectionStorm.run(1, groups);

        long forcesMillis = groups * 2L * 3;
        assertTrue(report.afterOutageMillis() < forcesMillis, report::toString);
        assertTrue(report.afterCrashMillis() < forcesMillis / 3, report::toString);
    }
}
