/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.raft.Prng;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The faults of an operator's run")
class FaultsTest {

    private final SimulationOptions options =
            SimulationOptions.draw(new Prng(1), Set.of()).withDefaultTimeouts();
    private final UncheckedCluster cluster =
            new UncheckedCluster(new Prng(2), options, 3, 3, false, new Timeline(false));
    private final Faults faults = new Faults(cluster, new ClusterClients(cluster, false));

    @Test
    @DisplayName("count a node's sickness anew if a fault begins in the moment in which the others end")
    void newFault() {
        cluster.nodes.forEach(faults::start);
        UncheckedNode node = cluster.nodes.get(0);
        cluster.await("the node's admission", () -> !faults.isSick(node));
        faults.fill(node);
        faults.observe();
        cluster.pass(3_000);
        assertTrue(faults.sickMillis(node) >= 3_000);

        faults.end();
        faults.fill(node);

        assertEquals(0, faults.sickMillis(node));
    }
}
