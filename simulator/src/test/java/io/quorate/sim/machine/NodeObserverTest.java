/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.Damage;
import io.quorate.raft.Prng;
import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.fault.PlainCluster;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Verdict;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualTime;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The observer of a simulated node")
class NodeObserverTest {
    private static final long REGISTRY = 0;
    private static final int STEPS_MAX = 400;
    private static final Damage DAMAGE = new Damage(Path.of("1.log"), 0, 1, 1, "a wrong checksum");

    private final PlainCluster cluster =
            new PlainCluster(SimulationOptions.draw(new Prng(1), Set.of()).threeCalmNodes(), 3, new Prng(1));

    @Test
    @DisplayName("lets rot excuse the damage of its own group, and of no other on that disk")
    void rotOfAnotherGroup() {
        SimulatedNode node = nodeWithRottenRegistry();
        NodeObserver observer = observerOf(node);

        observer.onQuarantined(REGISTRY, node.id(), DAMAGE);
        Violation found = assertThrows(Violation.class, () -> observer.onQuarantined(REGISTRY + 1, node.id(), DAMAGE));

        assertEquals(Invariant.FORCED_IS_RECOVERABLE, found.invariant());
    }

    @Test
    @DisplayName("lets rot excuse no quarantine after its repair, and only the reads that began before that")
    void repairedRot() {
        SimulatedNode node = nodeWithRottenRegistry();
        BooleanSupplier earlierRead = node.disk().watchForRot(REGISTRY);
        node.crash();
        node.start();
        for (int step = 0; step < STEPS_MAX && node.disk().hasRottenLog(REGISTRY); step++) {
            cluster.step();
        }

        Violation found =
                assertThrows(Violation.class, () -> observerOf(node).onQuarantined(REGISTRY, node.id(), DAMAGE));

        assertEquals(Invariant.FORCED_IS_RECOVERABLE, found.invariant());
        assertTrue(earlierRead.getAsBoolean());
        assertFalse(node.disk().watchForRot(REGISTRY).getAsBoolean());
    }

    /** The cluster has no topic, so only the registry has files. */
    private SimulatedNode nodeWithRottenRegistry() {
        cluster.nodes().forEach(SimulatedNode::start);
        SimulatedNode node = cluster.nodes().get(0);
        for (int step = 0; step < STEPS_MAX && !node.disk().everRotted(); step++) {
            cluster.step();
            node.disk().rot(step, false);
        }
        return node;
    }

    private static NodeObserver observerOf(SimulatedNode node) {
        TraceHash trace = new TraceHash();
        SimulatedNode.World world = new SimulatedNode.World(
                new VirtualTime(trace),
                trace,
                null,
                new ClusterChecker(new NodeDisks(List.of(node)), () -> false),
                new Verdict(),
                new Sightings(),
                null,
                new Timeline(false),
                null);
        return new NodeObserver(node.id(), world, node.disk(), () -> {}, thrown -> {});
    }
}
