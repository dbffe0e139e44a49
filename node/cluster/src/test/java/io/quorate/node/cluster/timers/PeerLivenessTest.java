/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.raft.RaftConfig;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The failure detector, until all nodes send regular signs of life,")
class PeerLivenessTest {
    private static final NodeId N2 = new NodeId(2);
    private static final NodeId N3 = new NodeId(3);
    private static final int TIMEOUT = 12;

    private final List<String> told = new ArrayList<>();
    private final PeerLiveness liveness = new PeerLiveness(
            List.of(N2, N3),
            new RaftConfig(TIMEOUT, 3, 1, 1, 1, 1, 0),
            20,
            () -> false,
            () -> 20,
            () -> told.add("sign"),
            peer -> told.add(peer + " is suspected"),
            (peer, ticks) -> told.add(peer + " " + ticks));

    private void tick(int ticks, boolean resting) {
        for (int i = 0; i < ticks; i++) {
            liveness.onContact(N3);
            liveness.tick(resting);
        }
    }

    @Test
    @DisplayName("sends three keep-alives per election timeout while a group is idle")
    void signs() {
        tick(1, true);
        liveness.onContact(N2);
        tick(TIMEOUT - 1, true);

        assertEquals(List.of("sign", "sign", "sign"), told);
    }

    @Test
    @DisplayName("sends no keep-alive while no group is idle, and one as soon as a group is")
    void noSigns() {
        tick(TIMEOUT - 1, false);
        assertEquals(List.of(), told);
        liveness.onContact(N2);
        tick(1, true);
        assertEquals(List.of("sign"), told);
    }

    @Test
    @DisplayName("reports a silent peer once, after an election timeout")
    void silence() {
        tick(TIMEOUT - 1, false);
        assertEquals(List.of(), told);
        tick(10 * TIMEOUT, false);
        assertEquals(List.of("n2 " + TIMEOUT), told);
    }

    @Test
    @DisplayName("reports a peer again if it was heard and then falls silent again")
    void silentAgain() {
        tick(TIMEOUT, false);
        liveness.onContact(N2);
        tick(TIMEOUT, false);
        assertEquals(List.of("n2 " + TIMEOUT, "n2 " + TIMEOUT), told);
    }
}
