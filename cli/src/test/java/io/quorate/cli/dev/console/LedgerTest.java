/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The ledger of the console's writer")
class LedgerTest {
    private final Ledger ledger = new Ledger(0);

    /** Numbers by offset. */
    private final TreeMap<Long, Long> log = new TreeMap<>();

    private void write(int records) {
        for (int i = 0; i < records; i++) {
            long number = ledger.onSend(0);
            ledger.onAcknowledged(number, append(number), 0);
        }
    }

    private long append(long number) {
        long offset = log.isEmpty() ? 0 : log.lastKey() + 1;
        log.put(offset, number);
        return offset;
    }

    private void check(boolean whole) {
        Ledger.Check check = ledger.begin(whole);
        ledger.finish(check, log.tailMap(check.fromOffset));
    }

    private void assertCounts(long readBack, long lost, long duplicated) {
        Ledger.Counts counts = ledger.counts(0);
        assertEquals(
                List.of(readBack, lost, duplicated), List.of(counts.readBack(), counts.lost(), counts.duplicated()));
    }

    @Test
    @DisplayName("counts a record as lost if the log lacks it, or has another one at its offset")
    void missing() {
        write(5);
        log.remove(4L);
        log.put(1L, 99L);

        check(false);
        check(true);

        assertCounts(3, 2, 0);
    }

    @Test
    @DisplayName("finds the loss of records that it had read back, after a new leader has written over them")
    void overwritten() {
        write(5);
        check(false);
        assertCounts(5, 0, 0);

        log.tailMap(3L).clear();
        write(4);
        check(true);

        assertCounts(7, 2, 0);
    }

    @Test
    @DisplayName("does not count a record as lost that is acknowledged during the read, or never")
    void notDue() {
        ledger.onSend(0);
        ledger.onFailed();
        Ledger.Check check = ledger.begin(true);
        write(1);
        ledger.finish(check, new TreeMap<>());
        assertCounts(0, 0, 0);

        check(false);

        assertCounts(1, 0, 0);
    }

    @Test
    @DisplayName("counts a second copy once, however often it is read")
    void duplicate() {
        write(3);
        check(false);
        append(2);

        check(false);
        check(true);

        assertCounts(3, 0, 1);
    }

    @Test
    @DisplayName("measures a pause from one acknowledgement to the next, also across failed records")
    void pause() {
        ledger.onAcknowledged(ledger.onSend(1_000), 0, 1_010);
        ledger.onSend(2_000);
        ledger.onFailed();
        long late = ledger.onSend(2_200);
        assertEquals(250, ledger.counts(2_250).longestPauseNanos());

        ledger.onAcknowledged(late, 1, 2_300);

        assertEquals(300, ledger.counts(9_000).longestPauseNanos());
        assertEquals(0, ledger.counts(9_000).pauseNanos());
    }

    @Test
    @DisplayName("stops the writer while nothing is checked, and afterwards keeps only the newest records")
    void bounded() {
        write(10 * Ledger.KEPT);
        assertEquals(0, ledger.forgetOld());
        assertFalse(ledger.hasRoom());

        check(false);
        long needed = ledger.forgetOld();
        log.headMap(needed).clear();
        check(true);

        assertEquals(Ledger.KEPT, log.size());
        assertTrue(ledger.hasRoom());
        assertCounts(10 * Ledger.KEPT, 0, 0);
    }
}
