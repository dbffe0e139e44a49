/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import io.quorate.client.QuorateClient;
import io.quorate.client.transaction.TransactionalProducer;
import java.util.function.Predicate;

/**
 * Books transfers in a topic whose partitions share the accounts. The debit and the credit are one transaction, so no
 * reader gets one without the other, and nothing has to be refunded as in {@link TransferSaga}.
 *
 * <p>The journal checks no balance. That needs the conditional appends of {@link Accounts}.
 */
public final class Journal implements AutoCloseable {
    private final String topic;
    private final Predicate<String> acceptsMoney;
    private final TransactionalProducer producer;

    /** A new journal for this topic aborts the transfer that a crashed one has left open. */
    public Journal(QuorateClient client, String topic, Predicate<String> acceptsMoney) {
        this.topic = topic;
        this.acceptsMoney = acceptsMoney;
        this.producer = client.transactionalProducer(topic + "-writer");
    }

    /** The payee has refused the money, and nothing is booked. */
    public static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String payee) {
            super(payee + " accepts no money");
        }
    }

    /** The account is the key of a booking, and so chooses its partition. */
    public void post(Transfer transfer) throws RefusedException {
        producer.transact(tx -> {
            tx.send(topic, new Booking(transfer.idOf("debit"), transfer.from(), -transfer.cents()).toRecord());
            if (!acceptsMoney.test(transfer.to())) {
                throw new RefusedException(transfer.to());
            }
            tx.send(topic, new Booking(transfer.idOf("credit"), transfer.to(), transfer.cents()).toRecord());
        });
    }

    @Override
    public void close() {
        producer.close();
    }
}
