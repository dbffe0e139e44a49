/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.replication.partition.ProducerTable;
import io.quorate.sim.recovery.ProducerCrowd;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("simulation")
@DisplayName("A partition with more producers than it can remember")
class ProducerCrowdTest {

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = 1)
    @DisplayName("stores no retry twice, also in a transaction:")
    void storesOnce(long seed) {
        assertTrue(ProducerCrowd.run(seed) > ProducerTable.MAX_PRODUCERS);
    }
}
