/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.JdbcCheckpointStore;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;

/** Runs all parts of the service for three commands, with two new topics and a database in memory. */
public final class Bank {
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
                out.println("book " + cents + ": " + decision);
                if (decision instanceof Accounts.Booked booked) {
                    out.println("  " + balances.including(booked.offset(), "alice", Duration.ofSeconds(30)));
                    noticesDue++;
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
        } finally {
            threads.shutdown();
        }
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
