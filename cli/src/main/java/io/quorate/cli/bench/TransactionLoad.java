/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.base.Progress;
import io.quorate.cli.bench.TransactionChecker.Outcome;
import io.quorate.client.AppendResult;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.transaction.TransactionalProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the records of a run in transactions, from one thread, and notes their outcomes. Transaction t has the sequence
 * numbers from {@code t * size} on, and its records go to the partitions in turn. A record counts as acknowledged with
 * its commit.
 */
final class TransactionLoad {
    /** Makes the producer abort. */
    private static final class Abort extends Exception {
        private static final long serialVersionUID = 1L;
    }

    private record Sent(long dueNanos, CompletableFuture<AppendResult> answer) {}

    private final Load load;
    private final int size;
    private final int abortEvery;
    private final TransactionChecker checker = new TransactionChecker();

    /** @param abortEvery 0: never */
    TransactionLoad(Load load, int size, int abortEvery) {
        this.load = load;
        this.size = size;
        this.abortEvery = abortEvery;
    }

    /**
     * Returns when no transaction of the run is open any more.
     *
     * @param onMeasure runs when the warm-up is over
     */
    void run(
            QuorateClient client,
            ProducerConfig config,
            String topic,
            List<Integer> partitions,
            BenchRecord form,
            Measurement measurement,
            Progress progress,
            Runnable onMeasure) {
        // A coordinator counts names that differ only in digits as one job's.
        String name = "bench-" + Long.toUnsignedString(form.runId());
        Duration timeout = Duration.ofMinutes(1).plusSeconds(load.rate() > 0 ? (long) (size / load.rate()) : 0);
        try (TransactionalProducer producer = client.transactionalProducer(name, config, timeout)) {
            long start = System.nanoTime();
            long measureStart = start + load.warmupNanos();
            measurement.measureFrom(measureStart);
            long measured = 0;
            for (long number = 0; !measurement.hasLastingError(); number++) {
                long first = number * size;
                long sinceWarmUp = load.awaitDue(first, start, progress) - measureStart;
                if (sinceWarmUp >= 0) {
                    if (load.isOver(measured, sinceWarmUp)) {
                        break;
                    }
                    if (measured == 0) {
                        onMeasure.run();
                    }
                    measured += size;
                }
                boolean aborts = abortEvery > 0 && (number + 1) % abortEvery == 0;
                List<Sent> sent = new ArrayList<>();
                Outcome outcome = transact(producer, first, sent, measurement, transaction -> {
                    for (long sequence = first; sequence < first + size; sequence++) {
                        long due = load.awaitDue(sequence, start, progress);
                        int partition = partitions.get((int) (sequence % partitions.size()));
                        sent.add(new Sent(due, transaction.send(topic, partition, load.record(form, sequence))));
                    }
                    if (aborts) {
                        // Only records that have reached the log can show an aborted read.
                        sent.forEach(each ->
                                each.answer().exceptionally(failure -> null).join());
                        throw new Abort();
                    }
                });
                checker.onWrite(number, size, outcome);
            }
        }
        if (measurement.failed() > 0) {
            // A reader could see a part of a transaction that is still ending. The next producer waits for that end.
            client.transactionalProducer(name, config, timeout).close();
        }
    }

    private Outcome transact(
            TransactionalProducer producer,
            long first,
            List<Sent> sent,
            Measurement measurement,
            TransactionalProducer.Work<Abort> work) {
        try {
            producer.transact(work);
        } catch (Abort wanted) {
            return Outcome.ABORTED;
        } catch (QuorateException failure) {
            for (int record = 0; record < size; record++) {
                measurement.onFailure(failure);
            }
            return failure.outcome() == QuorateException.Outcome.UNKNOWN ? Outcome.UNKNOWN : Outcome.ABORTED;
        }
        long now = System.nanoTime();
        for (int record = 0; record < size; record++) {
            Sent one = sent.get(record);
            measurement.onAck(first + record, one.dueNanos(), now, one.answer().join());
        }
        return Outcome.COMMITTED;
    }

    /** Takes each record that a committed reader gets. {@link Verification} counts the damaged ones. */
    void onRecord(BenchRecord form, ReceivedRecord record) {
        if (form.isOfThisRun(record.value()) && form.isIntact(record.value())) {
            long sequence = form.sequence(record.value());
            checker.onRead(Math.floorDiv(sequence, size), Math.floorMod(sequence, size));
        }
    }

    /** The anomalies mean something only after all records were read. */
    TransactionChecker.Result result() {
        return checker.result();
    }

    /** The load in words, for the report. */
    String describe() {
        return String.format(Locale.ROOT, "%,d in a transaction", size);
    }
}
