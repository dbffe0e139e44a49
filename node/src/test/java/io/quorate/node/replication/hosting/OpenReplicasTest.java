/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The table of open replicas")
class OpenReplicasTest {
    private static final long GROUP = 7;
    private static final long COLLIDING = GROUP + OpenReplicas.PLACES;

    private final OpenReplicas table = new OpenReplicas();
    private final HostedReplica first = new HostedPartition(null);
    private final HostedReplica second = new HostedPartition(null);

    @Test
    @DisplayName("finds a replica until it is removed")
    void untilRemoved() {
        table.put(GROUP, first);
        assertSame(first, table.find(GROUP));

        table.remove(GROUP);

        assertNull(table.find(GROUP));
    }

    @Test
    @DisplayName("never takes one group for another whose id has the same place")
    void collision() {
        table.put(GROUP, first);
        assertNull(table.find(COLLIDING));

        table.put(COLLIDING, second);
        assertNull(table.find(GROUP));

        table.remove(GROUP);
        assertSame(second, table.find(COLLIDING));
    }
}
