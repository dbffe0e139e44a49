/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares the outcomes that writers were told with the records that one committed reader got. The reader must have read
 * every partition to its end, after all transactions had ended.
 *
 * <p>The caller numbers its transactions, and the records of each from 0. Calls may come in any order, from any thread.
 */
public final class TransactionChecker {
    /** The writer's knowledge of a transaction. A transaction whose commit was never asked for is aborted. */
    public enum Outcome {
        COMMITTED,
        ABORTED,
        /** The commit was asked for, and not answered. The reader may get all of the records, or none. */
        UNKNOWN
    }

    public enum Anomaly {
        /** The reader got a record of an aborted transaction. */
        ABORTED_READ,
        /** The reader missed a record of a committed transaction. */
        LOST_WRITE,
        /** The reader got some of the records, and not the others. */
        TORN,
        /** The reader got a record more than once. */
        DUPLICATE,
        /** The reader got a record that no writer has reported. */
        NEVER_WRITTEN
    }

    /**
     * @param outcomes the number of transactions with each outcome
     * @param anomalies the numbers of the transactions with each anomaly, ascending. A transaction may have several.
     */
    public record Result(Map<Outcome, Long> outcomes, Map<Anomaly, List<Long>> anomalies) {
        public boolean isClean() {
            return anomalies.isEmpty();
        }

        public long count(Outcome outcome) {
            return outcomes.getOrDefault(outcome, 0L);
        }

        public int count(Anomaly anomaly) {
            return anomalies.getOrDefault(anomaly, List.of()).size();
        }
    }

    private static final class Transaction {
        private final BitSet read = new BitSet();
        private Outcome outcome = Outcome.UNKNOWN;
        private int records;
        private boolean hasDuplicate;

        boolean has(Anomaly anomaly) {
            int found = read.get(0, records).cardinality();
            return switch (anomaly) {
                case ABORTED_READ -> outcome == Outcome.ABORTED && found > 0;
                case LOST_WRITE -> outcome == Outcome.COMMITTED && found < records;
                case TORN -> found > 0 && found < records;
                case DUPLICATE -> hasDuplicate;
                case NEVER_WRITTEN -> read.length() > records;
            };
        }
    }

    private final Map<Long, Transaction> transactions = new TreeMap<>();

    /**
     * Notes a transaction. A later call for the same number replaces the earlier one.
     *
     * @param records how many the writer tried to send in it
     */
    public synchronized void onWrite(long transaction, int records, Outcome outcome) {
        Transaction written = transactions.computeIfAbsent(transaction, key -> new Transaction());
        written.records = records;
        written.outcome = outcome;
    }

    /** @param record its index in the transaction, from 0 */
    public synchronized void onRead(long transaction, int record) {
        Transaction read = transactions.computeIfAbsent(transaction, key -> new Transaction());
        read.hasDuplicate |= read.read.get(record);
        read.read.set(record);
    }

    public synchronized Result result() {
        Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
        Map<Anomaly, List<Long>> anomalies = new EnumMap<>(Anomaly.class);
        transactions.forEach((number, transaction) -> {
            outcomes.merge(transaction.outcome, 1L, Long::sum);
            for (Anomaly anomaly : Anomaly.values()) {
                if (transaction.has(anomaly)) {
                    anomalies.computeIfAbsent(anomaly, key -> new ArrayList<>()).add(number);
                }
            }
        });
        return new Result(outcomes, anomalies);
    }
}
