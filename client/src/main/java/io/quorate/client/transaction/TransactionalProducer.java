/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.transaction;

import io.quorate.client.QuorateException;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.GroupConsumer;
import java.util.List;

/**
 * Writes to any topics in transactions: all records of one count, or none does. Thread-safe, but it runs one transaction
 * at a time. For more, open producers with other transactional ids.
 *
 * <pre>{@code
 * producer.transact(tx -> {
 *     tx.send("orders", order);
 *     tx.send("payments", payment);
 * });
 * }</pre>
 */
public interface TransactionalProducer extends AutoCloseable {
    /** Sends the records of one transaction. */
    @FunctionalInterface
    interface Work<E extends Exception> {
        void run(Transaction transaction) throws E;
    }

    /**
     * Runs the work once, on this thread, and commits when it returns. If the work throws or a record fails, the
     * transaction is aborted. After an abort the producer can run the next one, unless it is fenced.
     *
     * <p>A commit without an answer is repeated for the delivery timeout, and at least for the client's request timeout.
     * After that its outcome is UNKNOWN, and the next call repeats it before anything else.
     *
     * @throws E if the work throws it
     * @throws QuorateException with the outcome NOT_APPLIED if nothing of the transaction counts. If it {@linkplain
     *     QuorateException#isTransient is transient}, run the work again; TRANSACTION_ABORTED, after a time-out or an
     *     operator's abort, is such a case. PRODUCER_FENCED means that another producer has the transactional id, or that
     *     the cluster has forgotten it after a week of rest or a recovery
     */
    <E extends Exception> void transact(Work<E> work) throws E;

    /**
     * As {@link #transact(Work)}, and commits the records that the consumer has delivered since its last commit in the
     * same transaction. So each input has its output exactly once. Call it on the consumer's thread: in the handler of
     * {@code run} or {@code runBatches}, once after each poll, or with work that polls. A poll outside of a
     * transaction counts the records of the poll before it as done.
     *
     * <p>It commits the whole poll, so the work must read each record from the poll's list. Only the single record of a
     * poll may be read earlier, as {@code run} does. Otherwise name the records with {@link #transact(GroupConsumer, List,
     * Work)}.
     *
     * <p>Meanwhile no other commit of the consumer covers these records. After an abort the consumer delivers them again,
     * so do not repeat the work with the records in hand. A consumer that has lost one of their partitions aborts the
     * transaction with a transient exception. After an unknown outcome it joins its group anew, and gets its partitions
     * at the right offsets once the transaction has ended.
     *
     * @throws IllegalStateException in a run with a failure policy or parallelism, in {@code runProducing}, if the
     *     work leaves a record unread, and for a second transaction with output after one poll. Nothing is committed then
     */
    <E extends Exception> void transact(GroupConsumer consumer, Work<E> work) throws E;

    /**
     * As {@link #transact(GroupConsumer, Work)}, but commits the last poll only up to these records. So a poll may have
     * any number of transactions. If they leave records of it, no commit covers those, and the consumer delivers them again.
     * Records of earlier polls count as done. After a failure, drop the rest of the poll and poll again.
     *
     * <pre>{@code
     * for (ConsumedRecord record : consumer.poll(timeout)) {
     *     producer.transact(consumer, List.of(record), tx -> tx.send("copies", LogRecord.of(record.value())));
     * }
     * }</pre>
     *
     * @param records the next ones of the last poll, in their order and also those that have no output
     * @throws IllegalArgumentException before the work runs, if they would skip or repeat a record
     * @throws IllegalStateException if the work polls, or if the consumer has sought or gone back since the poll
     */
    default <E extends Exception> void transact(GroupConsumer consumer, List<ConsumedRecord> records, Work<E> work)
            throws E {
        throw new UnsupportedOperationException(getClass().getName() + " cannot commit a part of a poll");
    }

    /** Frees the producer's sessions. A transaction whose work still runs is aborted. */
    @Override
    void close();
}
