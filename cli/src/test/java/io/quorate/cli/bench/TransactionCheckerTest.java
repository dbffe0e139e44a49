/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import static io.quorate.cli.bench.TransactionChecker.Anomaly.ABORTED_READ;
import static io.quorate.cli.bench.TransactionChecker.Anomaly.DUPLICATE;
import static io.quorate.cli.bench.TransactionChecker.Anomaly.LOST_WRITE;
import static io.quorate.cli.bench.TransactionChecker.Anomaly.NEVER_WRITTEN;
import static io.quorate.cli.bench.TransactionChecker.Anomaly.TORN;
import static io.quorate.cli.bench.TransactionChecker.Outcome.ABORTED;
import static io.quorate.cli.bench.TransactionChecker.Outcome.COMMITTED;
import static io.quorate.cli.bench.TransactionChecker.Outcome.UNKNOWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.bench.TransactionChecker.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The checker of transactions")
class TransactionCheckerTest {
    private final TransactionChecker checker = new TransactionChecker();

    @Test
    @DisplayName("accepts whole commits, absent aborts, and unknown outcomes that are whole or absent")
    void clean() {
        wroteThreeAndRead(1, COMMITTED, 2, 0, 1);
        wroteThreeAndRead(2, ABORTED);
        wroteThreeAndRead(3, UNKNOWN, 0, 1, 2);
        wroteThreeAndRead(4, UNKNOWN);
        assertTrue(checker.result().isClean());
        assertEquals(
                Map.of(COMMITTED, 1L, ABORTED, 1L, UNKNOWN, 2L),
                checker.result().outcomes());
    }

    @Test
    @DisplayName("flags an aborted transaction that was read")
    void abortedRead() {
        wroteThreeAndRead(7, ABORTED, 0, 1, 2);
        assertEquals(Map.of(ABORTED_READ, List.of(7L)), checker.result().anomalies());
        assertFalse(checker.result().isClean());
    }

    @Test
    @DisplayName("flags a committed transaction that is missing")
    void lostWrite() {
        wroteThreeAndRead(7, COMMITTED);
        assertEquals(Map.of(LOST_WRITE, List.of(7L)), checker.result().anomalies());
    }

    @Test
    @DisplayName("flags a transaction of which a part was read, whatever its outcome")
    void torn() {
        wroteThreeAndRead(7, UNKNOWN, 0, 2);
        wroteThreeAndRead(8, COMMITTED, 0, 1);
        wroteThreeAndRead(9, ABORTED, 2);
        assertEquals(
                Map.of(TORN, List.of(7L, 8L, 9L), LOST_WRITE, List.of(8L), ABORTED_READ, List.of(9L)),
                checker.result().anomalies());
    }

    @Test
    @DisplayName("flags a record that was read twice")
    void duplicate() {
        wroteThreeAndRead(7, COMMITTED, 0, 1, 1, 2);
        assertEquals(Map.of(DUPLICATE, List.of(7L)), checker.result().anomalies());
    }

    @Test
    @DisplayName("flags records that no writer has reported")
    void neverWritten() {
        wroteThreeAndRead(7, COMMITTED, 0, 1, 2, 3);
        checker.onRead(8, 0);
        assertEquals(Map.of(NEVER_WRITTEN, List.of(7L, 8L)), checker.result().anomalies());
    }

    private void wroteThreeAndRead(long transaction, Outcome outcome, int... records) {
        for (int record : records) {
            checker.onRead(transaction, record);
        }
        checker.onWrite(transaction, 3, outcome);
    }
}
