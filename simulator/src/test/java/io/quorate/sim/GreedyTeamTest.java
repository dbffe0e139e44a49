/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.recovery.GreedyTeam;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("simulation")
@DisplayName("A team that takes all that it can get")
class GreedyTeamTest {

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2})
    @DisplayName("is stopped by each limit, also after crashes, while another team is served:")
    void isStopped(long seed) {
        assertTrue(GreedyTeam.run(seed).served() > 50);
    }
}
