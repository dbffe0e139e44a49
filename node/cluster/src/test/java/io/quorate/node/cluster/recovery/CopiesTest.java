/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.SurveyedLog;
import io.quorate.node.api.Breaks;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The logs of a few survivors of five")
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
        Copies copies = Copies.of(List.of(one, other), List.of(1, 2, 3, 4, 5));
        return copies.committedOffset(copies.best().orElseThrow());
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

    /** A log is "LAST" if it is intact. A damaged one is "LAST END DAMAGED", with "pack" or "?" for an unknown number. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the damaged one that keeps most, 9 1600 491 | 999 1001 1, 1",
        "not one whose damage an intact log covers, 9 1600 491 | 999 1001 1 | 990, 2",
        "not a short one in place of one with a damaged pack, 1000 5000 pack | 499 1100 1, 1",
        "the latest damage if an older release has not counted, 9 1000 ? | 949 1000 1, 2",
        "an intact one that reaches into all damage, 9 1600 1 | 20 1600 1 | 21, 3"
    })
    @DisplayName("go on from:")
    void damaged(String rule, String logs, int best) {
        List<Copies.Copy> all = new ArrayList<>();
        for (String text : logs.split(" \\| ")) {
            String[] words = text.split(" ");
            SurveyedLog.Builder log = copy(1, 1, 1, Long.parseLong(words[0]), 0).log().toBuilder();
            if (words.length > 1) {
                log.setDamage("rot").setEndTerm(words[2].equals("pack") ? 0 : 1).setEndIndex(Long.parseLong(words[1]));
                if (words[2].matches("[0-9]+")) {
                    log.setDamagedEntries(Long.parseLong(words[2]));
                }
            }
            all.add(new Copies.Copy(new NodeId(all.size() + 1), log.build(), true));
        }

        assertEquals(
                all.get(best - 1), Copies.of(all, List.of(1, 2, 3, 4, 5)).best().orElseThrow());
    }

    /** Both logs are damaged. That of node 2 is intact up to index 999, and has lost its end. */
    @ParameterizedTest(name = "it ends at {0}, with {1} damaged entries from index 10 on")
    @CsvSource({"1001, 991, 2", "1001, 600, 2", "1001, 1, 1", "50, 1, 1", "9000, 5000, 1"})
    @DisplayName("go on from a log with a later term behind its damage, unless that costs more than it saves:")
    void laterTermBehindDamage(long end, long damaged, int best) {
        SurveyedLog.Builder older =
                copy(2, 2, 1, 999, 0).log().toBuilder().setDamage("rot").setDamagedEntries(0);
        SurveyedLog.Builder later =
                older.clone().setLastIndex(9).setEndTerm(2).setEndIndex(end).setDamagedEntries(damaged);
        List<Copies.Copy> all = List.of(
                new Copies.Copy(new NodeId(1), later.build(), true),
                new Copies.Copy(new NodeId(2), older.build(), true));

        assertEquals(
                all.get(best - 1), Copies.of(all, List.of(1, 2, 3, 4, 5)).best().orElseThrow());
    }

    @Test
    @DisplayName("vouch for the newest log by the other one if that is a part of it, or knows only earlier commits")
    void sameHistory() {
        assertEquals(5, vouched(copy(1, 3, 3, 9, 1), copy(2, 4, 3, 5, 5)));
        assertEquals(5, vouched(copy(1, 3, 3, 9, 1), copy(2, 3, 2, 5, 5)));
    }

    @ParameterizedTest(name = "it has seen term {0}, and ends in term {1} at index {2}: {3}")
    @CsvSource({
        "2,2,11,true",
        "2,2,10,false",
        "3,3,8,true",
        "3,1,20,false",
        "2,0,11,true",
        "2,0,10,false",
        "1,0,20,false"
    })
    @DisplayName(
            "offer a damaged log beside an intact one only if its end may be newer; that of a damaged base has no term")
    void longerButDamaged(long term, long endTerm, long endIndex, boolean isOffered) {
        SurveyedLog intact = SurveyedLog.newBuilder()
                .setTerm(2)
                .setLastTerm(2)
                .setLastIndex(10)
                .build();
        SurveyedLog damaged = SurveyedLog.newBuilder()
                .setDamage("rot")
                .setTerm(term)
                .setLastTerm(1)
                .setLastIndex(3)
                .setEndTerm(endTerm)
                .setEndIndex(endIndex)
                .build();
        List<Copies.Copy> all =
                List.of(new Copies.Copy(new NodeId(1), intact, true), new Copies.Copy(new NodeId(2), damaged, true));

        assertEquals(
                isOffered,
                Copies.of(all, List.of(1, 2, 3, 4, 5)).longerButDamaged().isPresent());
    }
}
