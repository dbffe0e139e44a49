/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static io.quorate.raft.CoreFixture.N1;
import static io.quorate.raft.CoreFixture.N2;
import static io.quorate.raft.CoreFixture.N3;
import static io.quorate.raft.CoreFixture.command;
import static io.quorate.raft.CoreFixture.id;
import static io.quorate.raft.CoreFixture.leader;
import static io.quorate.raft.CoreFixture.persistAll;
import static io.quorate.raft.CoreFixture.recovered;
import static io.quorate.raft.CoreFixture.sent;
import static io.quorate.raft.CoreFixture.tick;
import static io.quorate.raft.CoreFixture.tickUntilCampaign;
import static io.quorate.raft.CoreFixture.voters;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.raft.log.HardState;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendAccepted;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.Heartbeat;
import io.quorate.raft.message.HeartbeatResponse;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.PreVoteResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A member among many groups")
class CrowdedMemberTest {
    private static final int TIMEOUT = CoreFixture.ELECTION_TIMEOUT;
    private static final int HEARTBEAT = TIMEOUT / 4;
    private static final RaftConfig CONFIG =
            new RaftConfig(TIMEOUT, HEARTBEAT, 1024, 4096, 8, 4096, 4096).quiescingAfter(50);

    private static RaftCore crowdedLeader(RaftConfig config) {
        RaftCore leader = leader(config, 3, 1);
        leader.setCrowded(true);
        return leader;
    }

    private static RaftCore follower(NodeId self) {
        RaftCore core =
                new RaftCore(CONFIG, self, voters(3), recovered(new HardState(1, Optional.empty()), 1), new Prng(1));
        core.setCrowded(true);
        return core;
    }

    private static void commit(RaftCore leader, NodeId... followers) {
        leader.propose(command(1));
        persistAll(leader);
        for (NodeId follower : followers) {
            leader.step(follower, new AppendAccepted(leader.term(), leader.lastIndex()));
        }
        leader.applied(leader.drain().commitIndex());
    }

    /** Lets one heartbeat interval pass, in which these followers answer. Returns how many heartbeats they got. */
    private static int interval(RaftCore leader, NodeId... followers) {
        tick(leader, HEARTBEAT);
        List<Envelope> messages = leader.drain().sendNow();
        int heartbeats = 0;
        for (NodeId follower : followers) {
            for (Heartbeat heartbeat : sent(messages, follower, Heartbeat.class)) {
                leader.step(follower, new HeartbeatResponse(leader.term(), heartbeat.round(), heartbeat.quiesce()));
                heartbeats++;
            }
        }
        return heartbeats;
    }

    @Test
    @DisplayName("sends no heartbeats while appends are acknowledged, and quiesces with one round afterwards")
    void appendsReplaceHeartbeats() {
        RaftCore leader = crowdedLeader(CONFIG);
        for (int i = 0; i < TIMEOUT; i++) {
            commit(leader, N2, N3);
            assertEquals(0, interval(leader, N2, N3));
        }

        assertEquals(2, interval(leader, N2, N3));
        assertTrue(leader.isQuiescent());
    }

    @Test
    @DisplayName("keeps its heartbeats for a follower whose entries do not arrive")
    void lostEntries() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2, N3);
        interval(leader);

        commit(leader, N2);

        assertEquals(2, interval(leader, N2, N3));
        assertFalse(leader.isQuiescent());
    }

    @Test
    @DisplayName("sends every second heartbeat while new entries are on their way")
    void slowAcknowledgements() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2, N3);
        interval(leader);

        for (int heartbeats : List.of(2, 0, 2, 0, 2)) {
            commit(leader);
            assertEquals(heartbeats, interval(leader, N2, N3));
        }
    }

    @Test
    @DisplayName("sends every second heartbeat while a follower has not answered the last one")
    void busyFollower() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2, N3);
        interval(leader);

        for (int heartbeats : List.of(1, 0, 1)) {
            assertEquals(heartbeats, interval(leader, N2));
        }
    }

    @Test
    @DisplayName("probes an absent follower as soon as it calls")
    void callOfAbsentFollower() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2);
        interval(leader, N2);
        assertEquals(List.of(N3), leader.absentFollowers());

        leader.step(N3, new HeartbeatResponse(leader.term(), HeartbeatResponse.NO_ROUND));

        assertEquals(1, sent(leader.drain().sendNow(), N3, AppendRequest.class).size());
        assertEquals(List.of(), leader.absentFollowers());
        assertFalse(leader.isQuiescent());
    }

    @Test
    @DisplayName("calls a presumed leader once, and campaigns if that one stays silent for a timeout")
    void callInsteadOfCampaign() {
        RaftCore core = follower(N1);
        core.callInsteadOfCampaign(N2);
        while (!core.isAboutToCampaign()) {
            core.tick();
        }

        tick(core, TIMEOUT);
        assertEquals(
                List.of(new Envelope(N2, new HeartbeatResponse(1, HeartbeatResponse.NO_ROUND))),
                core.drain().sendNow());

        tick(core, TIMEOUT);
        assertEquals(RaftCore.Role.PRE_CANDIDATE, core.role());
    }

    @Test
    @DisplayName("campaigns instead of calling while it has no term")
    void noCallWithoutTerm() {
        RaftCore core = new RaftCore(CONFIG, N1, voters(3), recovered(new HardState(0, Optional.empty())), new Prng(1));
        core.callInsteadOfCampaign(N2);

        while (!core.hasOutputs()) {
            core.tick();
        }

        assertEquals(RaftCore.Role.PRE_CANDIDATE, core.role());
        assertEquals(List.of(), sent(core.drain().sendNow(), N2, HeartbeatResponse.class));
    }

    @Test
    @DisplayName("keeps its heartbeats if they renew a lease")
    void leases() {
        RaftCore leader = crowdedLeader(CONFIG.withLeases(TIMEOUT / 2));
        commit(leader, N2, N3);

        assertEquals(2, interval(leader, N2, N3));
    }

    @Test
    @DisplayName("quiesces without an absent follower, counts its silence, and stays awake for it once it answers")
    void absentFollower() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2);
        interval(leader, N2);
        assertTrue(leader.isQuiescent());
        assertTrue(leader.missesFollowers());

        leader.rested(1_000);
        leader.wake();
        assertEquals(
                List.of(0, 1_000 + HEARTBEAT),
                leader.followers().stream().map(FollowerStatus::silentTicks).toList());

        for (int i = 0; i < TIMEOUT; i++) {
            interval(leader, N2, N3);
        }
        assertFalse(leader.isQuiescent());
    }

    @Test
    @DisplayName("goes on calling an absent learner if it is the only voter")
    void onlyVoter() {
        Membership moving = new Membership(List.of(N1), List.of(), List.of(N2));
        RaftCore leader =
                new RaftCore(CONFIG, N1, moving, recovered(new HardState(1, Optional.empty()), 1), new Prng(1));
        leader.setCrowded(true);
        for (int i = 0; i < 4 * TIMEOUT; i++) {
            tick(leader, 1);
            persistAll(leader);
            leader.applied(leader.drain().commitIndex());
        }

        leader.wake();
        interval(leader);

        assertEquals(1, interval(leader, N2));
    }

    @Test
    @DisplayName("sleeps through the loss of a minority, and steps down after the loss of the majority")
    void lostMajority() {
        RaftCore leader = crowdedLeader(CONFIG);
        commit(leader, N2, N3);
        interval(leader);
        interval(leader, N2, N3);

        leader.disconnected(N3);
        assertTrue(leader.isQuiescent());

        leader.disconnected(N2);
        leader.drain();
        tick(leader, TIMEOUT);
        assertEquals(RaftCore.Role.FOLLOWER, leader.role());
    }

    @Test
    @DisplayName("leaves the term to a rival with a lower id, so that the votes are not split")
    void rivals() {
        assertEquals(RaftCore.Role.PRE_CANDIDATE, roleAfterCrossedPreVotes(N2, N1));
        assertEquals(RaftCore.Role.CANDIDATE, roleAfterCrossedPreVotes(N1, N2));
    }

    private static RaftCore.Role roleAfterCrossedPreVotes(NodeId self, NodeId rival) {
        RaftCore core = follower(self);
        tickUntilCampaign(core);
        core.step(rival, new PreVoteRequest(2, id(1, 1)));
        core.step(rival, new PreVoteResponse(2, true));
        return core.role();
    }
}
