/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import io.quorate.testkit.TestClusterConfig;

/**
 * Clusters that wait cheaply. The usual ticks and heartbeats of three nodes take a tenth of a processor while a client's
 * process starts. The partitions of these nodes still become idle after a second.
 */
public final class SlowTicks {
    /** For tests without faults: a fifth of the usual ticks. */
    static final TestClusterConfig THREE_NODES = withTick(100);

    /** For clients that retry until a new leader is elected. Elections and handovers come after twice the usual time. */
    public static final TestClusterConfig THREE_NODES_FOR_FAULTS =
            withTick(80).withSetting("raft.election_timeout_ticks", "10");

    private SlowTicks() {}

    private static TestClusterConfig withTick(int millis) {
        return TestClusterConfig.ofNodes(3)
                .withSetting("raft.tick_ms", Integer.toString(millis))
                .withSetting("raft.quiesce_after_ticks", Integer.toString(1_000 / millis));
    }
}
