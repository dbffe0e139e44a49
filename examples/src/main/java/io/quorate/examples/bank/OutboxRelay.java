/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import javax.sql.DataSource;

/**
 * Copies messages from a table to a topic, exactly once and in the order of their transactions.
 *
 * <p>The rows are numbered without gaps, and row n is appended only at offset n. So the end of the log says which rows
 * are published. A relay may crash at any point, and several may run at once. The topic must start empty, and must have
 * no other writer.
 */
public final class OutboxRelay implements AutoCloseable {
    static final String CREATE_TABLES = """
            CREATE TABLE outbox (log_offset BIGINT PRIMARY KEY, message VARCHAR NOT NULL);
            CREATE TABLE outbox_end (next_offset BIGINT NOT NULL);
            INSERT INTO outbox_end VALUES (0)""";

    private final DataSource database;
    private final PartitionWriter writer;

    public OutboxRelay(QuorateClient client, String topic, DataSource database) {
        this.database = database;
        // Each append names its offset, so a failed one leaves no gap, and the writer may go on after an outage.
        this.writer = client.writer(topic, 0, ProducerConfig.DEFAULT.withStopAtFailure(false));
    }

    /**
     * Adds a message, which is published if the transaction commits. The counter's row stays locked until then. A
     * sequence would not do: it has gaps, and its numbers can commit out of order.
     */
    public static void enqueue(Connection transaction, String message) throws SQLException {
        try (PreparedStatement count =
                        transaction.prepareStatement("UPDATE outbox_end SET next_offset = next_offset + 1");
                PreparedStatement insert =
                        transaction.prepareStatement("INSERT INTO outbox SELECT next_offset - 1, ? FROM outbox_end")) {
            count.executeUpdate();
            insert.setString(1, message);
            insert.executeUpdate();
        }
    }

    /** Publishes and deletes rows until the outbox is empty. Call it at intervals, or after a commit. */
    public void drain() throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement delete = connection.prepareStatement("DELETE FROM outbox WHERE log_offset < ?")) {
            for (var rows = oldest(connection); !rows.isEmpty(); rows = oldest(connection)) {
                delete.setLong(1, publish(rows.firstKey(), List.copyOf(rows.values())));
                delete.executeUpdate();
            }
        }
    }

    private static SortedMap<Long, LogRecord> oldest(Connection connection) throws SQLException {
        SortedMap<Long, LogRecord> records = new TreeMap<>();
        try (Statement select = connection.createStatement();
                ResultSet row =
                        select.executeQuery("SELECT log_offset, message FROM outbox ORDER BY log_offset LIMIT 100")) {
            while (row.next()) {
                records.put(row.getLong(1), LogRecord.of(row.getString(2).getBytes(UTF_8)));
            }
        }
        return records;
    }

    /** Returns the offset below which all rows are committed in the log. */
    private long publish(long firstOffset, List<LogRecord> records) {
        try {
            return writer.appendAt(firstOffset, records).join().offset() + records.size();
        } catch (CompletionException failure) {
            if (failure.getCause() instanceof QuorateException refusal
                    && refusal.kind() == QuorateException.Kind.OFFSET_CONFLICT
                    && refusal.nextOffset().orElseThrow() > firstOffset) {
                // Another relay has appended these rows, and has not deleted them yet.
                return refusal.nextOffset().orElseThrow();
            }
            throw failure;
        }
    }

    @Override
    public void close() {
        writer.close();
    }
}
