/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.quorate.sim.machine.Traffic;
import io.quorate.sim.run.LargeCluster;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

@DisplayName("A cluster with learners")
@Tag("simulation")
class LargeClusterTest {
    /** @param idleAllocatedBytes shows work on groups that causes no message */
    private record Costs(Traffic idle, long idleAllocatedBytes, Traffic loss) {
        static Costs of(int nodes, int partitions) {
            LargeCluster cluster = new LargeCluster(1, nodes, line -> {});
            cluster.form(partitions);
            Traffic idle = cluster.idle().mean();
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long before = threads.getCurrentThreadAllocatedBytes();
            cluster.idle();
            long allocated = threads.getCurrentThreadAllocatedBytes() - before;
            return new Costs(idle, allocated, cluster.loseNode().mean());
        }
    }

    @Test
    @DisplayName("keeps all invariants under load while it loses two voters, the registry's leader and a zone")
    void faults() {
        new LargeCluster(Long.getLong("large.seed", 1), Integer.getInteger("large.nodes", 9), System.out::println)
                .run(Integer.getInteger("large.partitions", 18));
    }

    @Nested
    @TestInstance(Lifecycle.PER_CLASS)
    @DisplayName("of any size")
    class Growing {
        /** The counted time may hold one sign of life more or less. */
        private static final double ROUNDING = 0.1;

        private Costs small;
        private Costs morePartitions;
        private Costs moreNodes;

        @BeforeAll
        void count() {
            small = Costs.of(6, 60);
            morePartitions = Costs.of(6, 600);
            moreNodes = Costs.of(16, 160);
        }

        @Test
        @DisplayName("costs an idle node no more with ten times the partitions")
        void idleByPartitions() {
            assertEquals(
                    1.0,
                    (double) morePartitions.idle().messages() / small.idle().messages(),
                    0.05);
            assertEquals(
                    1.0, (double) morePartitions.idle().bytes() / small.idle().bytes(), ROUNDING);
            assertEquals(0, morePartitions.idle().groups());
            assertTrue(
                    morePartitions.idleAllocatedBytes() < 1.5 * small.idleAllocatedBytes(),
                    () -> morePartitions + ", " + small);
        }

        @Test
        @DisplayName(
                "costs an idle node with three times the peers half as many messages for each, since signs of life are rarer")
        void idleByPeers() {
            assertEquals(
                    1.5, (double) moreNodes.idle().messages() / small.idle().messages(), 3 * ROUNDING);
            // Statuses keep their rate, and have a good quarter of the bytes.
            assertEquals(1.9, (double) moreNodes.idle().bytes() / small.idle().bytes(), 3 * ROUNDING);
            assertEquals(0, moreNodes.idle().groups());
        }

        @Test
        @DisplayName("names groups at the loss of a node in proportion to a node's replicas, not to the cluster's")
        void loss() {
            assertTrue(
                    morePartitions.loss().groups() < 15 * small.loss().groups(), () -> morePartitions + ", " + small);
            assertTrue(moreNodes.loss().groups() > 0, moreNodes::toString);
            assertTrue(moreNodes.loss().groups() <= small.loss().groups(), () -> moreNodes + ", " + small);
        }
    }
}
