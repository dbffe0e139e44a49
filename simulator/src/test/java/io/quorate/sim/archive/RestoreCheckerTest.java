/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.LostEntry;
import io.quorate.node.api.LostRecords;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.coverage.Sightings;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The check of a restore")
class RestoreCheckerTest {
    private static final long GROUP = 4;
    private static final long OFFSET = 20;

    private final GivenUp givenUp = new GivenUp();
    private final RestoreChecker checker = new RestoreChecker(new Sightings(), givenUp);

    private static LogEntry written(int records, int content) {
        EntryType type = records > 0 ? EntryType.RECORDS : EntryType.COMMAND;
        return new LogEntry(new EntryId(3, 9), type, OFFSET, records, 1_000, Payload.wrap(new byte[] {(byte) content}));
    }

    private static LogEntry substitute(int records, long term, long stampMillis) {
        return LossMarker.inPlaceOf(
                new LostEntry(new EntryId(term, 9), written(records, 1).type(), OFFSET, records, stampMillis));
    }

    @ParameterizedTest(name = "{0} records, term {1}, stamp {2}")
    @CsvSource({"2, 3, 1000", "2, 2, 900", "0, 3, 1000", "0, 2, 900", "0, 3, 0"})
    @DisplayName("takes a substitute for an entry only after that loss was accepted:")
    void needsAcceptedLoss(int records, long term, long stampMillis) {
        LogEntry written = written(records, 1);
        LogEntry substitute = substitute(records, term, stampMillis);
        LostRecords lost = new LostRecords(OFFSET, OFFSET + records);
        givenUp.onDamaged(GROUP);
        givenUp.onAccepted(GROUP + 1, lost);
        givenUp.onAccepted(GROUP, new LostRecords(0, OFFSET - 1));
        givenUp.onAccepted(GROUP, new LostRecords(OFFSET + 1, OFFSET + 9));
        assertFalse(checker.matches(GROUP, substitute, written));
        assertFalse(checker.matches(GROUP, written, substitute));

        givenUp.onAccepted(GROUP, lost);

        assertTrue(checker.matches(GROUP, substitute, written));
        assertTrue(checker.matches(GROUP, written, substitute));
        assertFalse(checker.matches(GROUP, written(records, 2), written));
    }

    @ParameterizedTest(name = "damaged {0}, announced from {1} to {2}: {3}")
    @CsvSource({
        "true, 20, 21, true",
        "true, 0, 90, true",
        "true, 21, 90, false",
        "true, 0, 20, false",
        "false, 0, 90, false"
    })
    @DisplayName("takes one after a recovery only where the plan has announced real damage:")
    void recovery(boolean isDamaged, long first, long next, boolean isTaken) {
        givenUp.onDamaged(isDamaged ? GROUP : GROUP + 1);
        givenUp.onRecovery(Map.of(GROUP, new LostRecords(first, next)));

        assertEquals(isTaken, checker.matches(GROUP, substitute(1, 3, 1_000), written(1, 1)));
    }

    @Test
    @DisplayName("takes one after a lost journal only for its entries, and once the group goes on from that copy")
    void lostJournal() {
        givenUp.onDamaged(GROUP);
        givenUp.onRecovery(Map.of());
        givenUp.onSalvaged(GROUP, new LostRecords(OFFSET, OFFSET + 1));
        assertFalse(checker.matches(GROUP, substitute(1, 3, 1_000), written(1, 1)));

        givenUp.onOnlyJournalLost(GROUP);

        assertTrue(checker.matches(GROUP, substitute(1, 3, 1_000), written(1, 1)));
        assertFalse(checker.matches(GROUP, substitute(2, 3, 1_000), written(2, 1)));
    }
}
