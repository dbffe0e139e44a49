/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.codec.RecordCodec;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.examples.bank.Accounts.Booked;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Carries out transfers as a saga: it takes the money from the payer, asks whether the payee accepts it, and then gives
 * it to the payee or, as compensation, back to the payer.
 *
 * <p>The saga keeps no state of its own. After a crash the order comes again, and each step finds its earlier booking by
 * its id. The two ways to end a step share one id, so only one of them is ever booked, even if the next attempt decides
 * otherwise.
 */
public final class TransferSaga implements AutoCloseable {
    private static final String SESSION = "session";

    /** Published at least once for each order, with the order's id as its key. Repetitions agree. */
    public enum Outcome {
        COMPLETED,
        /** The payer has too little money. */
        DECLINED,
        /** The payee has refused the money. */
        REFUNDED
    }

    /** The names of the saga's topics. */
    public record Topics(String orders, String outcomes, String deadLetters) {}

    private final QuorateClient client;
    private final Accounts accounts;
    private final Predicate<String> acceptsMoney;
    private final Producer outcomes;
    private final GroupConsumer consumer;

    /** @param acceptsMoney stands for a call to another service, which may refuse an account or fail */
    public TransferSaga(QuorateClient client, Topics topics, Accounts accounts, Predicate<String> acceptsMoney) {
        this.client = client;
        this.accounts = accounts;
        this.acceptsMoney = acceptsMoney;
        // An order that cannot be decoded becomes a dead letter at once. All other failures are retried without an end,
        // because the payer's money may be under way.
        FailurePolicy policy = FailurePolicy.deadLetter(topics.deadLetters()).withAttempts(Integer.MAX_VALUE);
        this.outcomes = client.producer(topics.outcomes(), ProducerConfig.DEFAULT);
        this.consumer = client.consumer(
                topics.orders() + "-saga", topics.orders(), ConsumerConfig.DEFAULT.withFailurePolicy(policy));
    }

    /** Works on the caller's thread, until {@link #close}. An order is committed when its outcome is acknowledged. */
    public void run() {
        consumer.runProducing(record -> {
            Transfer transfer = Transfer.RECORDS.decode(record).value();
            Outcome outcome = carryOut(transfer);
            LogRecord news = RecordCodec.TEXT.encode(transfer.id().toString(), outcome.name());
            return outcomes.send(
                    news.withHeader(SESSION, client.session().token().getBytes(UTF_8)));
        });
    }

    /** The session token that covers the bookings of an outcome; see {@link Balances#after}. */
    public static String sessionOf(ConsumedRecord outcome) {
        return new String(outcome.header(SESSION).orElseThrow(), UTF_8);
    }

    private Outcome carryOut(Transfer transfer) {
        UUID debitId = transfer.idOf("debit");
        // A refusal is booked as 0 cents, so that it holds when the payer gets more money.
        Booking debit = accounts.book(new Booking(debitId, transfer.from(), -transfer.cents())) instanceof Booked taken
                ? taken.booking()
                : deposit(debitId, transfer.from(), 0);
        if (debit.cents() == 0) {
            return Outcome.DECLINED;
        }
        String receiver = acceptsMoney.test(transfer.to()) ? transfer.to() : debit.account();
        Booking credit = deposit(transfer.idOf("credit"), receiver, -debit.cents());
        return credit.account().equals(debit.account()) ? Outcome.REFUNDED : Outcome.COMPLETED;
    }

    /** Returns the booking that has this id, which may be an earlier one. A deposit is never declined. */
    private Booking deposit(UUID id, String account, long cents) {
        return ((Booked) accounts.book(new Booking(id, account, cents))).booking();
    }

    @Override
    public void close() {
        try (outcomes) {
            consumer.close();
        }
    }
}
