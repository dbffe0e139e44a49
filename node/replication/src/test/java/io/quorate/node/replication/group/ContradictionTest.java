/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.api.Breaks;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A peer's history from after the first break, which contradicts the snapshot of a damaged log,")
class ContradictionTest {
    private final Contradiction contradiction = new Contradiction(
            new RaftEvent.HistoryContradicted(termAfter(1), new NodeId(1), new EntryId(termAfter(0), 5), "a repair"));

    private static long termAfter(int breaks) {
        return 2L * breaks * Breaks.JUMP + 1;
    }

    @ParameterizedTest(name = "the log ends after {0} breaks, hidden: {1}; the member has had {2}: {3}")
    @CsvSource({"0,false,1,false", "0,true,1,false", "0,false,2,false", "0,true,2,true", "2,false,2,true"})
    @DisplayName("may be outdated only if that log may have entries from after a later break:")
    void outdated(int breaksOfLog, boolean hasUnknownEnd, int breaksOfMember, boolean mayBeOutdated) {
        EntryId last = new EntryId(termAfter(breaksOfLog), 9);

        assertEquals(mayBeOutdated, contradiction.mayBeOutdated(last, hasUnknownEnd, termAfter(breaksOfMember)));
    }
}
