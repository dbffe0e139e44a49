/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Keeps checkpoints in a table of the SQL database that also holds the effects. Create the table with
 * {@link #CREATE_TABLE}. Each call takes a connection, so the data source should be a pool. Thread-safe.
 */
public final class JdbcCheckpointStore implements CheckpointStore<Connection> {
    /** The table of all stores in a database. Its text columns must tell upper from lower case. */
    public static final String CREATE_TABLE = """
            CREATE TABLE quorate_checkpoints (
                consumer VARCHAR(200) NOT NULL,
                topic VARCHAR(249) NOT NULL,
                partition_number INTEGER NOT NULL,
                group_id BIGINT NOT NULL,
                next_offset BIGINT NOT NULL,
                PRIMARY KEY (consumer, topic, partition_number))""";

    private static final int MAX_NAME_LENGTH = 200;
    private static final String ROW = " WHERE consumer = ? AND topic = ? AND partition_number = ?";
    private static final String SELECT = "SELECT group_id, next_offset FROM quorate_checkpoints" + ROW;
    private static final String INSERT = "INSERT INTO quorate_checkpoints"
            + " (group_id, next_offset, consumer, topic, partition_number) VALUES (?, ?, ?, ?, ?)";
    private static final String UPDATE = "UPDATE quorate_checkpoints SET group_id = ?, next_offset = ?" + ROW
            + " AND group_id = ? AND next_offset = ?";

    private final DataSource database;
    private final String name;

    /** @param name tells this application's checkpoints from others in the table; usually the name of its group */
    public JdbcCheckpointStore(DataSource database, String name) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "the name has " + name.length() + " characters; use 1 to " + MAX_NAME_LENGTH);
        }
        this.database = requireNonNull(database, "database");
        this.name = name;
    }

    /** @throws IllegalStateException if the database fails; the cause is its exception */
    @Override
    public Optional<Checkpoint> load(TopicPartition partition) {
        try (Connection connection = database.getConnection()) {
            return select(connection, partition);
        } catch (SQLException e) {
            throw new IllegalStateException("cannot load the checkpoint of " + partition + ": " + e.getMessage(), e);
        }
    }

    private Optional<Checkpoint> select(Connection connection, TopicPartition partition) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(SELECT)) {
            setKey(select, 1, partition);
            try (ResultSet row = select.executeQuery()) {
                return row.next()
                        ? Optional.of(new Checkpoint(partition, row.getLong(1), row.getLong(2)))
                        : Optional.empty();
            }
        }
    }

    @Override
    public boolean advance(
            Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<Connection, Exception> effect)
            throws Exception {
        try (Connection connection = database.getConnection();
                AutoCloseable ignored = begin(connection)) {
            // The checkpoint comes first: the lock on its row keeps a rival out until this transaction ends.
            if (!replace(connection, expected, next)) {
                return false;
            }
            effect.handle(connection);
            connection.commit();
            return true;
        }
    }

    /** Begins a transaction. Closing the result undoes all that is not committed, and restores the connection. */
    private static AutoCloseable begin(Connection connection) throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        connection.setAutoCommit(false);
        return () -> {
            connection.rollback();
            connection.setAutoCommit(autoCommit);
        };
    }

    private boolean replace(Connection connection, Optional<Checkpoint> expected, Checkpoint next) throws SQLException {
        try (PreparedStatement write = connection.prepareStatement(expected.isPresent() ? UPDATE : INSERT)) {
            write.setLong(1, next.groupId());
            write.setLong(2, next.nextOffset());
            setKey(write, 3, next.partition());
            if (expected.isPresent()) {
                write.setLong(6, expected.get().groupId());
                write.setLong(7, expected.get().nextOffset());
            }
            return write.executeUpdate() == 1;
        } catch (SQLException e) {
            // Databases report a lost race with different codes. The row itself tells whether there was one.
            connection.rollback();
            if (select(connection, next.partition()).equals(expected)) {
                throw e;
            }
            return false;
        }
    }

    private void setKey(PreparedStatement statement, int firstIndex, TopicPartition partition) throws SQLException {
        statement.setString(firstIndex, name);
        statement.setString(firstIndex + 1, partition.topic());
        statement.setInt(firstIndex + 2, partition.partition());
    }
}
