/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.IdempotentHandler;
import io.quorate.client.consumer.JdbcCheckpointStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * An idempotent consumer. For each booking it writes a line of the account's statement, and a notice into the outbox.
 * The consumer's place is stored in the same transaction. So each booking has its effect once, however often a member
 * of the group crashes.
 */
public final class Statements implements AutoCloseable {
    static final String CREATE_TABLE = "CREATE TABLE statement_lines (booking BIGINT, account VARCHAR, cents BIGINT)";

    private final JdbcCheckpointStore checkpoints;
    private final GroupConsumer consumer;

    public Statements(QuorateClient client, String topic, DataSource database) {
        String group = topic + "-statements";
        checkpoints = new JdbcCheckpointStore(database, group);
        consumer = client.consumer(group, topic, ConsumerConfig.DEFAULT.withCheckpoints(checkpoints));
    }

    /** Works on the caller's thread, until {@link #close} or an error of the database. */
    public void run() throws Exception {
        consumer.runBatches(new IdempotentHandler<>(checkpoints, Statements::apply));
    }

    private static void apply(Connection transaction, ConsumedRecord record) throws SQLException {
        Booking booking = Booking.of(record.received());
        try (PreparedStatement insert = transaction.prepareStatement("INSERT INTO statement_lines VALUES (?, ?, ?)")) {
            insert.setLong(1, record.offset());
            insert.setString(2, booking.account());
            insert.setLong(3, booking.cents());
            insert.executeUpdate();
        }
        OutboxRelay.enqueue(transaction, booking.account() + ": " + booking.cents() + " cents");
    }

    @Override
    public void close() {
        consumer.close();
    }
}
