/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.output.Terminal;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads the partitions of one topic at the chosen replicas. */
final class Partitions {
    private final QuorateClient client;
    private final String topic;
    private final ReplicaChoice choice;
    private final Terminal terminal;
    private final Duration timeout;

    /** The highest staleness among the answers so far; empty once a replica could not name any. */
    private OptionalLong stalenessMillis = OptionalLong.of(0);

    private boolean scanned;

    private final OpenTransactions transactions;

    /** The open transactions at which scans have ended. */
    private final Map<Integer, Long> heldBack = new TreeMap<>();

    Partitions(QuorateClient client, String topic, ReplicaChoice choice, Terminal terminal, Duration timeout) {
        this.client = client;
        this.topic = topic;
        this.choice = choice;
        this.terminal = terminal;
        this.timeout = timeout;
        this.transactions = new OpenTransactions(terminal);
    }

    /** The number of partitions, as fresh as the records are to be. */
    int count() {
        return client.describeTopic(topic, choice.applyTo(ReaderConfig.fromStart()))
                .partitions()
                .size();
    }

    Reader open(int partition, ReaderConfig config) {
        return client.reader(topic, partition, choice.applyTo(config));
    }

    TopicReader openAll(ReaderConfig config) {
        return client.reader(topic, choice.applyTo(config));
    }

    long offsetOf(int partition, Position position) {
        if (position instanceof Position.Offset named) {
            return named.offset();
        }
        // Unlike the admin's calls, a reader asks the chosen replica. One that ends at 0 fetches nothing.
        try (Reader reader = open(partition, new ReaderConfig(position, OptionalLong.of(0), 0, false))) {
            reader.heldBackAt().ifPresent(offset -> heldBack.put(partition, offset));
            return reader.position();
        }
    }

    /**
     * Reads without waiting for new records.
     *
     * @param sink returns whether to continue
     */
    void scan(int partition, ReaderConfig config, Predicate<ReceivedRecord> sink) {
        try (Reader reader = open(partition, config)) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : pollOrTell(() -> reader.poll(timeout))) {
                    if (!sink.test(record)) {
                        note(reader.staleness());
                        return;
                    }
                }
                terminal.flush();
            }
            note(reader.staleness());
            reader.heldBackAt().ifPresent(offset -> heldBack.put(partition, offset));
        }
    }

    /** Says on standard error if an open transaction has ended a scan. */
    void tellIfHeldBack() {
        transactions.tell(named(heldBack));
    }

    /** See {@link OpenTransactions#observe}. */
    void observeHeldBack(Supplier<Map<Integer, Long>> offsets) {
        transactions.observe(() -> named(offsets.get()));
    }

    private Map<TopicPartition, Long> named(Map<Integer, Long> offsets) {
        Map<TopicPartition, Long> named = new TreeMap<>();
        offsets.forEach((partition, offset) -> named.put(new TopicPartition(topic, partition), offset));
        return named;
    }

    private void note(Optional<Duration> staleness) {
        scanned = true;
        stalenessMillis = stalenessMillis.isPresent() && staleness.isPresent()
                ? OptionalLong.of(
                        Math.max(stalenessMillis.getAsLong(), staleness.get().toMillis()))
                : OptionalLong.empty();
    }

    /** Says on standard error how fresh the records were. */
    void tellStaleness() {
        if (scanned) {
            terminal.flush();
            terminal.error(
                    stalenessMillis.isPresent()
                            ? "the read was at most " + stalenessMillis.getAsLong() + " ms behind"
                            : "a replica could not tell how far it was behind");
        }
    }

    /** Reads the offsets from {@code first} to before {@code end}. */
    void scan(int partition, long first, long end, Predicate<ReceivedRecord> sink) {
        scan(partition, new ReaderConfig(Position.offset(first), OptionalLong.of(end), 0, false), sink);
    }

    /** Polls a reader. Reports lost records, and a bound that compaction has passed, on standard error. */
    List<ReceivedRecord> pollOrTell(Supplier<List<ReceivedRecord>> poll) {
        try {
            return poll.get();
        } catch (QuorateException e) {
            boolean lacksKeys = e.metadata().containsKey("floor");
            if (e.kind() != QuorateException.Kind.RECORDS_LOST && !lacksKeys) {
                throw e;
            }
            terminal.flush();
            terminal.error(String.valueOf(e.getMessage()).replace("; poll again to go on behind them", ""));
            return List.of();
        }
    }
}
