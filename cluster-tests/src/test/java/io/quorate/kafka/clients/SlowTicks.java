/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import io.quorate.testkit.TestClusterConfig;

/**
 * Three nodes for tests without faults. The usual ticks and heartbeats take a tenth of a processor while the nodes wait for
 * a client's process to start. These nodes have a fifth of them, and their partitions still become idle after a second.
 */
final class SlowTicks {
    static final TestClusterConfig THREE_NODES = TestClusterConfig.ofNodes(3)
            .withSetting("raft.tick_ms", "100")
            .withSetting("raft.quiesce_after_ticks", "10");

    private SlowTicks() {}
}
