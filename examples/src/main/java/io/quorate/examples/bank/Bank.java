/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.ClientConfig;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicReader;
import io.quorate.client.codec.RecordCodec;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.JdbcCheckpointStore;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;

/** Runs all parts of the service for some commands and transfers, with new topics and a database in memory. */
public final class Bank {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private Bank() {}

    /** The only argument is the address of the cluster. */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length != 1) {
            System.err.println("usage: Bank HOST:PORT,...");
            System.exit(1);
        }
        ClientConfig config = ClientConfig.of(arguments[0]).withSecurityFrom(System.getenv());
        try (QuorateClient client = QuorateClient.connect(config)) {
            run(client, "bank-" + System.currentTimeMillis(), System.out);
        }
    }

    static void run(QuorateClient client, String name, PrintStream out) throws Exception {
        String bookings = client.admin().createTopic(name + "-bookings", 1, 0).name();
        String notices = client.admin().createTopic(name + "-notices", 1, 0).name();
        DataSource database = newDatabase(name);
        ExecutorService threads = Executors.newCachedThreadPool();
        try (Accounts accounts = new Accounts(client, bookings);
                Balances balances = new Balances(client, bookings);
                Statements statements = new Statements(client, bookings, database);
                OutboxRelay relay = new OutboxRelay(client, notices, database);
                var inbox = client.consumer(notices, ConsumerConfig.DEFAULT)) {
            threads.execute(balances::run);
            Future<?> writing = threads.submit(() -> {
                statements.run();
                return null;
            });

            int noticesDue = 0;
            for (long cents : List.of(100L, -30L, -80L)) {
                Accounts.Decision decision = accounts.book(new Booking(UUID.randomUUID(), "alice", cents));
                if (decision instanceof Accounts.Booked) {
                    // A service would send the token with its answer, and get it back with the customer's next query.
                    out.println("book " + cents + ": "
                            + balances.after(client.session().token(), "alice", PATIENCE));
                    noticesDue++;
                } else {
                    out.println("book " + cents + ": " + decision);
                }
            }
            while (noticesDue > 0 && !writing.isDone()) {
                relay.drain();
                for (ConsumedRecord notice : inbox.poll(Duration.ofMillis(100))) {
                    out.println("notice to " + new String(notice.value(), UTF_8));
                    noticesDue--;
                }
            }
            if (writing.isDone()) {
                writing.get(); // Throws the error that has ended the consumer.
            }

            TransferSaga.Topics topics = newSagaTopics(client, name);
            try (TransferSaga saga = new TransferSaga(client, topics, accounts, Set.of("alice", "bob")::contains)) {
                transfer(client, topics, threads.submit(saga::run), balances, out);
            }
        } finally {
            threads.shutdown();
        }
        postInTransactions(
                client, client.admin().createTopic(name + "-journal", 2, 0).name(), out);
    }

    /** Posts the same two transfers, between accounts in different partitions. */
    private static void postInTransactions(QuorateClient client, String topic, PrintStream out) {
        try (Journal journal = new Journal(client, topic, "bob"::equals)) {
            for (String payee : List.of("bob", "nobody")) {
                try {
                    journal.post(new Transfer(UUID.randomUUID(), "alice", payee, 20));
                } catch (Journal.RefusedException refused) {
                    out.println("aborted: " + refused.getMessage());
                }
            }
        }
        bookingsIn(client, topic)
                .forEach((partition, bookings) -> bookings.forEach(booking -> out.println(
                        "journal, partition " + partition + ": " + booking.account() + " " + booking.cents())));
    }

    /** The committed bookings, by partition. */
    static Map<Integer, List<Booking>> bookingsIn(QuorateClient client, String topic) {
        Map<Integer, List<Booking>> bookings = new TreeMap<>();
        try (TopicReader reader = client.reader(topic, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofMillis(100))) {
                    bookings.computeIfAbsent(record.partition(), first -> new ArrayList<>())
                            .add(Booking.of(record));
                }
            }
        }
        return bookings;
    }

    /** Orders a transfer to an account that accepts money, and one to an account that does not. A poison record is first. */
    private static void transfer(
            QuorateClient client, TransferSaga.Topics topics, Future<?> saga, Balances balances, PrintStream out)
            throws Exception {
        try (Producer orders = client.producer(topics.orders(), ProducerConfig.DEFAULT);
                Consumer outcomes = client.consumer(topics.outcomes(), ConsumerConfig.DEFAULT);
                Consumer dead = client.consumer(topics.deadLetters(), ConsumerConfig.DEFAULT)) {
            orders.send(RecordCodec.TEXT.encode("alice", "all my money to bob")).join();
            out.println("dead letter: "
                    + DeadLetter.from(next(dead, saga).received()).orElseThrow().cause());
            for (String payee : List.of("bob", "nobody")) {
                orders.send(new Transfer(UUID.randomUUID(), "alice", payee, 20).toRecord())
                        .join();
                ConsumedRecord outcome = next(outcomes, saga);
                Balances.Balance left = balances.after(TransferSaga.sessionOf(outcome), "alice", PATIENCE);
                out.println("transfer 20 to " + payee + ": "
                        + RecordCodec.TEXT.decode(outcome).value() + ", " + left);
            }
        }
    }

    private static ConsumedRecord next(Consumer consumer, Future<?> saga) throws Exception {
        while (!saga.isDone()) {
            List<ConsumedRecord> records = consumer.poll(Duration.ofMillis(100));
            if (!records.isEmpty()) {
                return records.get(0);
            }
        }
        saga.get(); // Throws the error that has ended the saga.
        throw new IllegalStateException("the saga was closed");
    }

    static TransferSaga.Topics newSagaTopics(QuorateClient client, String name) {
        return new TransferSaga.Topics(
                client.admin().createTopic(name + "-orders", 1, 0).name(),
                client.admin().createTopic(name + "-outcomes", 1, 0).name(),
                client.admin().createTopic(name + "-dead", 1, 0).name());
    }

    static DataSource newDatabase(String name) throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
        try (Connection connection = database.getConnection();
                Statement sql = connection.createStatement()) {
            sql.execute(JdbcCheckpointStore.CREATE_TABLE);
            sql.execute(Statements.CREATE_TABLE);
            sql.execute(OutboxRelay.CREATE_TABLES);
        }
        return database;
    }
}
