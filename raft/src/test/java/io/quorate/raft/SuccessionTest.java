/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static io.quorate.raft.CoreFixture.CONFIG;
import static io.quorate.raft.CoreFixture.HEARTBEAT;
import static io.quorate.raft.CoreFixture.N1;
import static io.quorate.raft.CoreFixture.N2;
import static io.quorate.raft.CoreFixture.N3;
import static io.quorate.raft.CoreFixture.heartbeat;
import static io.quorate.raft.CoreFixture.id;
import static io.quorate.raft.CoreFixture.recovered;
import static io.quorate.raft.CoreFixture.tick;
import static io.quorate.raft.CoreFixture.voters;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.PreVoteRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("After the connections to the leader broke")
class SuccessionTest {
    private static final NodeId LEADER = N2;
    private static final int GROUPS = 100;

    @ParameterizedTest(name = "of {0} voters")
    @ValueSource(ints = {3, 5})
    @DisplayName("one follower campaigns with its next tick, and each is the first in some groups")
    void oneGoesFirst(int size) {
        List<NodeId> followers = voters(size).others(LEADER);
        Set<NodeId> firstSomewhere = new HashSet<>();
        for (int group = 0; group < GROUPS; group++) {
            List<NodeId> first = firstOf(size, group);
            assertEquals(1, first.size(), "group " + group + ": " + first);
            firstSomewhere.addAll(first);
        }
        assertEquals(Set.copyOf(followers), firstSomewhere);
    }

    @Test
    @DisplayName("a follower campaigns with its next tick if the first one has an older log")
    void firstIsBehind() {
        RaftCore second = following(N1, 3);
        second.disconnected(LEADER, groupWhereN3GoesFirst());

        second.step(N3, new PreVoteRequest(2, EntryId.NONE));

        assertTrue(campaignsWithNextTick(second));
    }

    @Test
    @DisplayName("a follower campaigns with its next tick if it has just refused the first one, which noticed sooner")
    void firstWasTooEarly() {
        RaftCore second = following(N1, 3);
        second.step(N3, new PreVoteRequest(2, id(1, 1)));
        tick(second, HEARTBEAT - 1);

        second.disconnected(LEADER, groupWhereN3GoesFirst());

        assertTrue(campaignsWithNextTick(second));
    }

    @Test
    @DisplayName("a follower keeps its place if its last refusal is a heartbeat interval old")
    void oldRefusal() {
        RaftCore second = following(N1, 3);
        second.step(N3, new PreVoteRequest(2, id(1, 1)));
        tick(second, HEARTBEAT);

        second.disconnected(LEADER, groupWhereN3GoesFirst());

        assertFalse(campaignsWithNextTick(second));
    }

    private static long groupWhereN3GoesFirst() {
        return LongStream.range(0, GROUPS)
                .filter(group -> firstOf(3, group).equals(List.of(N3)))
                .findFirst()
                .orElseThrow();
    }

    private static List<NodeId> firstOf(int size, long group) {
        return voters(size).others(LEADER).stream()
                .filter(self -> {
                    RaftCore core = following(self, size);
                    core.disconnected(LEADER, group);
                    return campaignsWithNextTick(core);
                })
                .toList();
    }

    private static RaftCore following(NodeId self, int size) {
        HardState firstTerm = new HardState(1, Optional.empty());
        RaftCore core = new RaftCore(CONFIG, self, voters(size), recovered(firstTerm, 1), new Prng(self.value()));
        core.step(LEADER, heartbeat(1, 0));
        return core;
    }

    private static boolean campaignsWithNextTick(RaftCore core) {
        core.tick();
        return core.role() == RaftCore.Role.PRE_CANDIDATE;
    }
}
