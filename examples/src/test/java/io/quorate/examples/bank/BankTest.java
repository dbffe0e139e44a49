/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.codec.RecordCodec;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.examples.WatchedLog;
import io.quorate.examples.bank.Accounts.Booked;
import io.quorate.examples.bank.Accounts.Decision;
import io.quorate.examples.bank.Accounts.Declined;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("The bank")
@WithQuorate(nodes = 3, settings = "raft.election_timeout_ticks=50")
@Timeout(120)
class BankTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private QuorateClient client;
    private WatchedLog log;
    private DataSource database;

    @BeforeEach
    void topicAndDatabase(TestCluster cluster, TestInfo test) throws SQLException {
        client = cluster.client();
        log = new WatchedLog(cluster, test.getTestMethod().orElseThrow().getName());
        database = Bank.newDatabase(log.topic());
    }

    @AfterEach
    void endThreads() {
        threads.shutdownNow();
    }

    @Test
    @DisplayName("pays out each cent once while two instances compete and the leader dies")
    void commands() throws Exception {
        try (Accounts first = new Accounts(client, log.topic());
                Accounts second = new Accounts(client, log.topic())) {
            for (int round = 0; round < 20; round++) {
                Booking deposit = booking(1);
                assertEquals(new Booked(2L * round, deposit), first.book(deposit));
                assertEquals(
                        new Booked(2L * round, deposit),
                        second.book(deposit),
                        "a repeated command gets its first answer");

                Future<Decision> one = threads.submit(() -> first.book(booking(-1)));
                Future<Decision> other = threads.submit(() -> second.book(booking(-1)));
                if (round == 10) {
                    log.leader().kill();
                }

                List<Decision> decisions = new ArrayList<>(List.of(one.get(), other.get()));
                assertTrue(decisions.remove(new Declined(0)), decisions::toString);
                assertEquals(
                        2L * round + 1,
                        assertInstanceOf(Booked.class, decisions.get(0)).offset());
            }
            List<ReceivedRecord> records = log.records();
            assertEquals(40, records.size());
            assertTrue(records.get(1).generation() < records.get(39).generation(), "the kill must hit the middle");
        }
    }

    @Test
    @DisplayName("serves a balance that says how old it is while the leader is away, and then catches up")
    void projection() throws Exception {
        try (Balances balances = new Balances(client, log.topic());
                PartitionWriter writer = client.writer(log.topic(), 0, ProducerConfig.DEFAULT)) {
            threads.execute(balances::run);
            writer.append(deposits(1, 50)).join();
            balances.including(49, "alice", PATIENCE);
            writer.append(deposits(51, 100)).join();
            balances.including(99, "alice", PATIENCE);

            log.leader().mute();
            writer.append(deposits(101, 200));
            log.awaitCommitted(200);
            Balances.Balance stale = balances.of("alice");
            assertThrows(TimeoutException.class, () -> balances.including(199, "alice", Duration.ofMillis(50)));
            Duration staleness = balances.of("alice").staleness().orElseThrow();
            log.leader().kill();

            assertEquals(5_050, stale.cents());
            assertEquals(100, stale.nextOffset());
            assertTrue(staleness.toMillis() >= 50, staleness::toString);
            assertEquals(20_100, balances.including(199, "alice", PATIENCE).cents());
        }
    }

    @Test
    @DisplayName(
            "writes each line of a statement once, although the leader dies and the consumer fails in a transaction")
    void statements() throws Exception {
        try (PartitionWriter writer = client.writer(log.topic(), 0, ProducerConfig.DEFAULT);
                Statements failing = new Statements(client, log.topic(), database)) {
            sql("ALTER TABLE statement_lines ADD CONSTRAINT fault CHECK (cents <> 150)");
            Future<?> running = start(failing);
            writer.append(deposits(1, 100)).join();
            awaitLines(100, running);

            log.leader().mute();
            writer.append(deposits(101, 200));
            log.awaitCommitted(200);
            log.leader().kill();

            assertInstanceOf(
                    SQLException.class,
                    assertThrows(ExecutionException.class, running::get).getCause());
        }
        sql("ALTER TABLE statement_lines DROP CONSTRAINT fault");
        try (Statements successor = new Statements(client, log.topic(), database)) {
            awaitLines(200, start(successor));
        }

        assertEquals(numbers(1, 200), column("SELECT cents FROM statement_lines ORDER BY booking"));
        assertEquals(
                numbers(1, 200).stream()
                        .map(cents -> "alice: " + cents + " cents")
                        .toList(),
                column("SELECT message FROM outbox ORDER BY log_offset"));
    }

    @Test
    @DisplayName(
            "publishes each row of the outbox once, although the leader dies before its answer and a relay fails before its delete")
    void outbox() throws Exception {
        try (OutboxRelay failing = new OutboxRelay(client, log.topic(), database)) {
            enqueue(numbers(1, 50));
            failing.drain();
            enqueue(numbers(51, 300));
            sql("CREATE TABLE fault (held BIGINT REFERENCES outbox); INSERT INTO fault VALUES (200)");

            log.leader().mute();
            Future<?> draining = threads.submit(() -> assertThrows(SQLException.class, failing::drain));
            log.awaitCommitted(150);
            log.leader().kill();
            draining.get();
        }
        sql("DROP TABLE fault");
        try (OutboxRelay successor = new OutboxRelay(client, log.topic(), database)) {
            successor.drain();
        }

        assertEquals(numbers(1, 300), log.values());
        assertEquals(List.of(), column("SELECT message FROM outbox"));
    }

    @Test
    @DisplayName("serves no balance that lacks a booking of another client's session")
    void session(TestCluster cluster) throws Exception {
        try (QuorateClient queries = QuorateClient.connect(cluster.uri());
                Balances balances = new Balances(queries, log.topic());
                Accounts accounts = new Accounts(client, log.topic())) {
            accounts.book(booking(5));
            String token = client.session().token();

            assertThrows(IllegalArgumentException.class, () -> balances.after("no token", "alice", PATIENCE));
            assertThrows(TimeoutException.class, () -> balances.after(token, "alice", Duration.ZERO));
            threads.execute(balances::run);

            assertEquals(5, balances.after(token, "alice", PATIENCE).cents());
        }
    }

    @Test
    @DisplayName(
            "conserves the money through poison records, a crash in the middle of a saga, and the loss of all commits")
    void saga() throws Exception {
        TransferSaga.Topics topics = Bank.newSagaTopics(client, log.topic());
        try (Accounts accounts = new Accounts(client, log.topic());
                Producer orders = client.producer(topics.orders(), ProducerConfig.DEFAULT)) {
            accounts.book(booking(100));
            orders.send(order("bob", 30));
            orders.send(LogRecord.of(new byte[] {(byte) 0xFF}));
            orders.send(RecordCodec.TEXT.encode("alice", UUID.randomUUID() + " alice bob -30"));
            orders.send(order("closed", 20));
            orders.send(order("bob", 500));
            orders.send(order("carol", 10)).join();
            AtomicBoolean unreachable = new AtomicBoolean(true);
            Predicate<String> crashing = payee -> {
                if (unreachable.getAndSet(false)) {
                    throw new IllegalStateException("a failure that passes");
                }
                if (payee.equals("carol")) {
                    throw new InternalError("the crash");
                }
                return !payee.equals("closed");
            };
            try (TransferSaga saga = new TransferSaga(client, topics, accounts, crashing)) {
                assertThrows(InternalError.class, saga::run);
            }
            assertEquals(Map.of("alice", 60L, "bob", 30L), balances(), "10 cents are under way");
            accounts.book(booking(1_000));
        }

        // The successor gets every order again. The payer could pay all of them now, and every payee accepts.
        client.groups().reset(topics.orders() + "-saga", List.of(OffsetReset.of(topics.orders(), Position.earliest())));
        List<String> outcomes = new ArrayList<>();
        try (Accounts accounts = new Accounts(client, log.topic());
                TransferSaga successor = new TransferSaga(client, topics, accounts, payee -> true);
                Consumer news = client.consumer(topics.outcomes(), ConsumerConfig.DEFAULT)) {
            threads.execute(successor::run);
            while (outcomes.size() < 7) {
                news.poll(PATIENCE)
                        .forEach(record ->
                                outcomes.add(RecordCodec.TEXT.decode(record).value()));
            }
        }

        assertEquals(Map.of("alice", 1_060L, "bob", 30L, "carol", 10L), balances());
        assertEquals(
                List.of("COMPLETED", "REFUNDED", "DECLINED", "COMPLETED", "REFUNDED", "DECLINED", "COMPLETED"),
                outcomes);
        try (Reader dead = client.reader(topics.deadLetters(), 0, ReaderConfig.fromStart())) {
            List<DeadLetter> letters = new ArrayList<>();
            while (!dead.isFinished()) {
                dead.poll(PATIENCE)
                        .forEach(record -> letters.add(DeadLetter.from(record).orElseThrow()));
            }
            assertEquals(
                    List.of(1L, 2L, 1L, 2L),
                    letters.stream().map(DeadLetter::offset).toList());
            assertEquals(
                    List.of(1, 1, 1, 1),
                    letters.stream().map(DeadLetter::attempts).toList());
        }
    }

    @Test
    @DisplayName("books both sides of a transfer in their partitions or neither, through a dead leader and a successor")
    void journal(TestCluster cluster) throws Exception {
        String topic = "two-partitions";
        cluster.createTopic(topic, 2);
        Transfer toBob = transfer("bob", 20);
        Predicate<String> afterDebit = payee -> {
            if (payee.equals("bob")) {
                cluster.leader(topic, 1).kill();
            } else if (payee.equals("carol")) {
                new Journal(client, topic, any -> true).close();
            }
            return !payee.equals("closed");
        };

        try (Journal journal = new Journal(client, topic, afterDebit)) {
            assertThrows(Journal.RefusedException.class, () -> journal.post(transfer("closed", 1)));
            journal.post(toBob);
            assertEquals(
                    QuorateException.Kind.PRODUCER_FENCED,
                    assertThrows(QuorateException.class, () -> journal.post(transfer("carol", 300)))
                            .kind());
        }

        assertEquals(
                Map.of(
                        0, List.of(new Booking(toBob.idOf("credit"), "bob", 20)),
                        1, List.of(new Booking(toBob.idOf("debit"), "alice", -20))),
                Bank.bookingsIn(client, topic));
    }

    @Test
    @DisplayName("runs as a whole")
    void whole() throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();

        Bank.run(client, "bank", new PrintStream(printed, true, UTF_8));

        assertLinesMatch(
                List.of(
                        "book 100: Balance.cents=100, nextOffset=1, .*",
                        "book -30: Balance.cents=70, nextOffset=2, .*",
                        "book -80: Declined[balanceCents=70]",
                        "notice to alice: 100 cents",
                        "notice to alice: -30 cents",
                        "dead letter: .*the value of record 0 .* cannot be decoded.*a transfer has 4 fields.*",
                        "transfer 20 to bob: COMPLETED, Balance.cents=50, nextOffset=4, .*",
                        "transfer 20 to nobody: REFUNDED, Balance.cents=50, nextOffset=6, .*",
                        "aborted: nobody accepts no money",
                        "journal, partition 0: bob 20",
                        "journal, partition 1: alice -20"),
                printed.toString(UTF_8).lines().toList());
    }

    private static Booking booking(long cents) {
        return new Booking(UUID.randomUUID(), "alice", cents);
    }

    private static LogRecord order(String payee, long cents) {
        return transfer(payee, cents).toRecord();
    }

    private static Transfer transfer(String payee, long cents) {
        return new Transfer(UUID.randomUUID(), "alice", payee, cents);
    }

    private Map<String, Long> balances() {
        return log.records().stream()
                .map(Booking::of)
                .collect(Collectors.toMap(Booking::account, Booking::cents, Long::sum));
    }

    private static List<LogRecord> deposits(int firstCents, int lastCents) {
        return LongStream.rangeClosed(firstCents, lastCents)
                .mapToObj(cents -> booking(cents).toRecord())
                .toList();
    }

    private static List<String> numbers(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(Integer::toString).toList();
    }

    private Future<?> start(Statements statements) {
        return threads.submit(() -> {
            statements.run();
            return null;
        });
    }

    /** The database tells nobody about new rows. Between two looks, this waits for a failure of the consumer. */
    private void awaitLines(int count, Future<?> consumer) throws SQLException {
        while (column("SELECT cents FROM statement_lines").size() < count) {
            assertThrows(TimeoutException.class, () -> consumer.get(10, TimeUnit.MILLISECONDS));
        }
    }

    private void enqueue(List<String> messages) throws SQLException {
        try (Connection transaction = database.getConnection()) {
            transaction.setAutoCommit(false);
            OutboxRelay.enqueue(transaction, "never committed");
            transaction.rollback();
            for (String message : messages) {
                OutboxRelay.enqueue(transaction, message);
            }
            transaction.commit();
        }
    }

    private void sql(String command) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(command);
        }
    }

    private List<String> column(String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            while (row.next()) {
                values.add(row.getString(1));
            }
        }
        return values;
    }
}
