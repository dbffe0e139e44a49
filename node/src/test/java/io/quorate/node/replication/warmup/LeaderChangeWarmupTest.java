/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.protocol.peer.PeerCodec;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.message.TimeoutNow;
import io.quorate.raft.message.VoteRequest;
import io.quorate.raft.message.VoteResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The warm-up")
class LeaderChangeWarmupTest {
    private static final Path NOWHERE = Path.of("/data/rehearsal");

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final Set<String> messages = new TreeSet<>();

    private PeerMessage.ForGroup carry(PeerMessage.ForGroup message) {
        messages.add(message.message().getClass().getSimpleName());
        return PeerCodec.thereAndBack(message);
    }

    @Test
    @DisplayName("appends before, during and after a hand-over, and passes its messages through the codec")
    void playsAll() {
        LeaderChangeWarmup.Outcome outcome = LeaderChangeWarmup.play(disk, NOWHERE, this::carry);

        assertEquals(new LeaderChangeWarmup.Outcome(24, 8), outcome);
        assertTrue(
                messages.containsAll(List.of(
                        TimeoutNow.class.getSimpleName(),
                        VoteRequest.class.getSimpleName(),
                        VoteResponse.class.getSimpleName())),
                messages::toString);
    }

    @Test
    @DisplayName("leaves nothing on the disk")
    void leavesNothing() throws IOException {
        LeaderChangeWarmup.play(disk, NOWHERE, this::carry);

        assertEquals(List.of(), disk.list(NOWHERE));
        assertEquals(List.of(), disk.list(NOWHERE.getParent()));
        assertEquals(List.of(), disk.list(NOWHERE.resolve("n1")));
    }

    @Test
    @DisplayName("fails with the name of the step at which it got stuck")
    void getsStuck() {
        IllegalStateException stuck = assertThrows(
                IllegalStateException.class,
                () -> LeaderChangeWarmup.play(
                        disk, NOWHERE, message -> new PeerMessage.ForGroup(1, new VoteResponse(1, false))));

        assertTrue(stuck.getMessage().contains("a replica leads"), stuck.getMessage());
    }
}
