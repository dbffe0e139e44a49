/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static io.quorate.raft.CoreFixture.CONFIG;
import static io.quorate.raft.CoreFixture.ELECTION_TIMEOUT;
import static io.quorate.raft.CoreFixture.HEARTBEAT;
import static io.quorate.raft.CoreFixture.N2;
import static io.quorate.raft.CoreFixture.N3;
import static io.quorate.raft.CoreFixture.heartbeat;
import static io.quorate.raft.CoreFixture.id;
import static io.quorate.raft.CoreFixture.sent;
import static io.quorate.raft.CoreFixture.tick;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.raft.RaftCore.Role;
import io.quorate.raft.log.HardState;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.PreVoteResponse;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("With a driver that judges its peers")
class TrustTest {
    private static final int SOON = 2 * HEARTBEAT;

    private boolean trusted = true;

    private RaftCore followerOfN2(RaftConfig config) {
        RaftCore core = CoreFixture.core(config, 3, new HardState(1, Optional.empty()), 1);
        core.trust(peer -> trusted);
        core.step(N2, heartbeat(1, 0));
        core.drain();
        return core;
    }

    private static boolean grantsPreVote(RaftCore core) {
        core.step(N3, new PreVoteRequest(2, id(1, 1)));
        return sent(core.drain().sendNow(), N3, PreVoteResponse.class).get(0).granted();
    }

    @Test
    @DisplayName("a follower waits ten election timeouts for a trusted leader, and supports no other meanwhile")
    void trustedLeader() {
        RaftCore core = followerOfN2(CONFIG);

        for (int i = 1; i < CONFIG.trustedTicks(); i++) {
            assertFalse(core.isAboutToCampaign());
            core.tick();
        }
        assertFalse(grantsPreVote(core));
        tick(core, SOON);

        assertEquals(Role.PRE_CANDIDATE, core.role());
    }

    @Test
    @DisplayName("a follower whose time is up campaigns soon after the trust ends")
    void trustEnds() {
        RaftCore core = followerOfN2(CONFIG);
        tick(core, 2 * ELECTION_TIMEOUT);

        trusted = false;
        tick(core, SOON);

        assertEquals(Role.PRE_CANDIDATE, core.role());
    }

    @Test
    @DisplayName("a broken connection counts more than trust")
    void disconnected() {
        RaftCore core = followerOfN2(CONFIG);

        core.disconnected(N2);
        tick(core, SOON);

        assertEquals(Role.PRE_CANDIDATE, core.role());
    }

    @Test
    @DisplayName("the followers of a suspected leader support a rival, and campaign early")
    void suspected() {
        trusted = false;
        RaftCore voter = followerOfN2(CONFIG);
        RaftCore rival = followerOfN2(CONFIG);

        voter.suspected(N2, 0);
        rival.suspected(N2, 0);
        tick(rival, SOON);

        assertTrue(grantsPreVote(voter));
        assertEquals(Role.PRE_CANDIDATE, rival.role());
    }

    @Test
    @DisplayName("a suspicion is void if the leader is trusted again before the campaign")
    void trustedAgain() {
        RaftCore core = followerOfN2(CONFIG);

        core.suspected(N2, 0);
        tick(core, 2 * ELECTION_TIMEOUT);

        assertEquals(Role.FOLLOWER, core.role());
    }

    @Test
    @DisplayName("a suspicion changes nothing if it concerns another member, or if the leader may hold a lease")
    void noSuspicion() {
        trusted = false;
        RaftCore other = followerOfN2(CONFIG);
        RaftCore leased = followerOfN2(CONFIG.withLeases(ELECTION_TIMEOUT - 2));

        other.suspected(N3, 0);
        leased.suspected(N2, 0);
        tick(other, ELECTION_TIMEOUT - 1);
        tick(leased, ELECTION_TIMEOUT - 1);

        assertEquals(Role.FOLLOWER, other.role());
        assertEquals(Role.FOLLOWER, leased.role());
    }

    @Test
    @DisplayName("a leader waits ten election timeouts for a trusted majority")
    void trustedFollowers() {
        RaftCore core = CoreFixture.leader();
        core.trust(N2::equals);

        tick(core, CONFIG.trustedTicks() - 1);
        assertEquals(Role.LEADER, core.role());
        core.tick();

        assertEquals(Role.FOLLOWER, core.role());
    }
}
