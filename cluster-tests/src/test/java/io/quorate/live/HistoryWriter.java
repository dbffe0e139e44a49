/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.bench.TransactionChecker;
import io.quorate.cli.bench.TransactionChecker.Outcome;
import io.quorate.kafka.clients.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * An application that writes transactions with a {@link HistoryDriver}, and notes what its client says of each. The
 * value of a record is TRANSACTION/RECORD. To be used by one thread at a time.
 */
final class HistoryWriter implements AutoCloseable {
    private static final AtomicLong NUMBERS = new AtomicLong();

    record Written(long number, int records, Outcome outcome) {}

    /** The client's id, and its transactional id. */
    final String name;

    final Random random;

    private final int partitions;
    private final Supplier<Driver> drivers;
    private final List<Written> history = new ArrayList<>();
    private Driver driver;

    /** Of the open transaction. */
    private long number;

    private int records;

    HistoryWriter(String name, int partitions, Random random, Supplier<Driver> drivers) {
        this.name = name;
        this.partitions = partitions;
        this.random = random;
        this.drivers = drivers;
    }

    void start() {
        driver = drivers.get();
        init();
    }

    private void init() {
        assertTrue(call("init"), () -> name + " cannot start\n" + driver.errors());
    }

    /** Begins a transaction, and sends some records without waiting for them. */
    void begin() {
        number = NUMBERS.incrementAndGet();
        records = 0;
        assertTrue(call("begin"), () -> name + " cannot begin\n" + driver.errors());
        send();
    }

    void send() {
        send(random.ints(1 + random.nextInt(5), 0, partitions));
    }

    private void send(IntStream to) {
        call(to.mapToObj(partition -> partition + "=" + number + "/" + records++)
                .collect(Collectors.joining(" ", "send ", "")));
    }

    void flush() {
        call("flush");
    }

    /** Treats errors as Kafka's manual says: it aborts if the commit fails, and takes a new producer if that fails. */
    Written end(boolean commits) {
        if (commits && call("commit")) {
            return note(Outcome.COMMITTED);
        }
        // An abort drops the records that are still in the client, and those would test nothing.
        flush();
        if (call("abort")) {
            return note(Outcome.ABORTED);
        }
        init();
        return note(commits ? Outcome.UNKNOWN : Outcome.ABORTED);
    }

    /** Runs transactions of both kinds until a few are committed. The last one has a record in each partition. */
    void work() {
        for (int i = 0; i < 4; i++) {
            begin();
            if (random.nextBoolean()) {
                flush();
                send();
            }
            end(random.nextInt(3) > 0);
        }
        Await.until(name + " commits in all partitions", Await.HANG, () -> {
            begin();
            send(IntStream.range(0, partitions));
            return end(true).outcome() == Outcome.COMMITTED;
        });
    }

    /** Leaves the transaction open, and takes a new producer. */
    void abandon() {
        note(Outcome.ABORTED);
        init();
    }

    /** Calls commit, and kills the application as soon as the event has come. */
    <T> T dieInCommit(Supplier<T> event) {
        Driver doomed = driver;
        // The question fails when the driver is killed.
        var _ = CompletableFuture.runAsync(() -> doomed.ask("commit"), task -> new Thread(task, name).start());
        T result = event.get();
        doomed.kill();
        doomed.close();
        note(Outcome.UNKNOWN);
        return result;
    }

    private Written note(Outcome outcome) {
        Written written = new Written(number, records, outcome);
        history.add(written);
        return written;
    }

    private boolean call(String command) {
        String answer = assertDoesNotThrow(() -> driver.ask(command), name);
        if (!answer.equals("done")) {
            System.out.println(name + ", transaction " + number + ", " + command + ": " + answer);
        }
        return answer.equals("done");
    }

    List<Written> history() {
        return history;
    }

    /** The values of the last transaction. */
    List<String> lastValues() {
        return IntStream.range(0, records)
                .mapToObj(record -> number + "/" + record)
                .toList();
    }

    /** Checks the values that one reader has got against the histories of all writers. */
    static TransactionChecker.Result check(List<HistoryWriter> writers, List<String> values) {
        TransactionChecker checker = new TransactionChecker();
        writers.stream()
                .flatMap(writer -> writer.history.stream())
                .forEach(written -> checker.onWrite(written.number(), written.records(), written.outcome()));
        values.stream()
                .map(value -> value.split("/"))
                .forEach(value -> checker.onRead(Long.parseLong(value[0]), Integer.parseInt(value[1])));
        return checker.result();
    }

    @Override
    public void close() {
        if (driver != null) {
            driver.close();
        }
    }
}
