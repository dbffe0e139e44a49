/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.ReceivedRecord;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("An idempotent handler on a SQL database")
class IdempotentHandlerTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final JdbcDataSource database = new JdbcDataSource();
    private final JdbcCheckpointStore store = new JdbcCheckpointStore(database, "o'brien");
    private final IdempotentHandler<Connection> handler = new IdempotentHandler<>(store, IdempotentHandlerTest::book);
    private Connection observer;

    @BeforeEach
    void createTables() throws SQLException {
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        observer = database.getConnection();
        try (Statement statement = observer.createStatement()) {
            statement.execute(JdbcCheckpointStore.CREATE_TABLE);
            statement.execute("CREATE TABLE booked (place BIGINT)");
        }
    }

    @AfterEach
    void close() throws SQLException {
        observer.close();
    }

    private static void book(Connection transaction, ConsumedRecord record) throws SQLException {
        try (Statement statement = transaction.createStatement()) {
            statement.execute("INSERT INTO booked VALUES (" + record.offset() + ")");
        }
    }

    private List<Long> booked() throws SQLException {
        List<Long> offsets = new ArrayList<>();
        try (Statement statement = observer.createStatement();
                ResultSet rows = statement.executeQuery("SELECT place FROM booked ORDER BY place")) {
            while (rows.next()) {
                offsets.add(rows.getLong(1));
            }
        }
        return offsets;
    }

    private static List<ConsumedRecord> records(long groupId, long from, long until) {
        return LongStream.range(from, until)
                .mapToObj(offset -> new ReceivedRecord(0, offset, 1, 0, Optional.empty(), new byte[0], List.of()))
                .map(record -> new ConsumedRecord(ORDERS, groupId, 0, 0, record))
                .toList();
    }

    @Test
    @DisplayName("keeps neither effects nor checkpoint of a failed transaction")
    void rollback() throws Exception {
        IdempotentHandler<Connection> failing = new IdempotentHandler<>(store, (transaction, record) -> {
            book(transaction, record);
            throw new IOException("half done");
        });

        assertThrows(IOException.class, () -> failing.handle(records(1, 0, 2)));

        assertEquals(List.of(), booked());
        assertEquals(Optional.empty(), store.load(ORDERS));
    }

    @ParameterizedTest(name = "after {0} records")
    @ValueSource(ints = {0, 1})
    @DisplayName("doubles nothing if a rival gets between its look at the checkpoint and its transaction")
    void rival(int before) throws Exception {
        handler.handle(records(1, 0, before));
        CheckpointStore<Connection> overtaken = new CheckpointStore<>() {
            @Override
            public Optional<Checkpoint> load(TopicPartition partition) {
                return store.load(partition);
            }

            @Override
            public boolean advance(
                    Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<Connection, Exception> effect)
                    throws Exception {
                handler.handle(records(1, 0, 2));
                return store.advance(expected, next, effect);
            }
        };

        new IdempotentHandler<>(overtaken, IdempotentHandlerTest::book).handle(records(1, 0, 3));

        assertEquals(List.of(0L, 1L, 2L), booked());
    }

    @Test
    @DisplayName("applies the records of a recreated topic, and no more of the deleted one")
    void recreated() throws Exception {
        handler.handle(records(1, 5, 6));

        handler.handle(records(2, 0, 1));
        handler.handle(records(1, 6, 7));

        assertEquals(List.of(0L, 5L), booked());
    }
}
