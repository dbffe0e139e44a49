/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.SurveyedLog;
import io.quorate.node.api.Breaks;
import io.quorate.raft.log.NodeId;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The logs of two survivors of five")
class CopiesTest {
    private static Copies.Copy copy(int node, long term, long lastTerm, long records, long committed) {
        return new Copies.Copy(
                new NodeId(node),
                SurveyedLog.newBuilder()
                        .setTenure(0)
                        .setTerm(term)
                        .setLastTerm(lastTerm)
                        .setLastIndex(records)
                        .setNextOffset(records)
                        .setCommittedOffset(committed)
                        .build(),
                true);
    }

    private static long vouched(Copies.Copy one, Copies.Copy other) {
        return Copies.of(List.of(one, other), List.of(1, 2, 3, 4, 5)).committedOffset();
    }

    /** Figure 8 of the paper: the leader of term 4 has committed entries of term 2, and node 2 was catching up. */
    @Test
    @DisplayName("do not vouch for the records of a replaced leader by a commit that came after its term")
    void replacedLeader() {
        assertEquals(1, vouched(copy(1, 3, 3, 9, 1), copy(2, 4, 2, 5, 5)));
    }

    @Test
    @DisplayName("go on from one with records, and not from the empty log of a learner that has lost its journal")
    void markedEmptyLog() {
        Copies.Copy voter = copy(1, 4, 4, 57, 43);
        SurveyedLog marked = SurveyedLog.newBuilder()
                .setLastTerm(Breaks.after(4, 0))
                .setLastIndex(1)
                .build();

        Copies copies = Copies.of(List.of(voter, new Copies.Copy(new NodeId(4), marked, false)), List.of(1, 2, 3));

        assertEquals(voter, copies.best().orElseThrow());
    }

    @Test
    @DisplayName("vouch for the newest log by the other one if that is a part of it, or knows only earlier commits")
    void sameHistory() {
        assertEquals(5, vouched(copy(1, 3, 3, 9, 1), copy(2, 4, 3, 5, 5)));
        assertEquals(5, vouched(copy(1, 3, 3, 9, 1), copy(2, 3, 2, 5, 5)));
    }
}
