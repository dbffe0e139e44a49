/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.output.Terminal;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Prints a selection of records, and perhaps follows the log. */
final class SelectionReader {
    /** Records are printed after this time at the latest, when no more arrive. */
    private static final Duration POLL = Duration.ofMillis(500);

    private final Partitions partitions;
    private final Selection selection;
    private final Predicate<ReceivedRecord> filter;
    private final RecordPrinter printer;
    private final Terminal terminal;
    private final Outages outages;
    private long recordsLeft;
    private boolean printedAny;

    SelectionReader(
            Partitions partitions, Selection selection, RecordPrinter printer, Terminal terminal, Duration timeout) {
        this.partitions = partitions;
        this.selection = selection;
        this.filter = selection.predicate();
        this.printer = printer;
        this.terminal = terminal;
        this.outages = new Outages(terminal, timeout);
        this.recordsLeft = selection.limit() == 0 ? Long.MAX_VALUE : selection.limit();
    }

    /** Prints what these partitions have now. */
    void read(List<Integer> numbers) {
        if (selection.last().isPresent()) {
            Map<Integer, Long> ends = new TreeMap<>();
            numbers.forEach(partition -> ends.put(partition, partitions.offsetOf(partition, Position.latest())));
            printLast(ends);
        } else {
            numbers.forEach(partition -> printRest(partition, selection.start()));
        }
    }

    boolean printedAny() {
        return printedAny;
    }

    void follow(int partition) {
        try (Reader reader = outages.open(() -> partitions.open(partition, following()))) {
            follow(
                    () -> reader.poll(POLL),
                    reader::isFinished,
                    () -> Map.of(partition, reader.position()),
                    () -> reader.heldBackAt().stream()
                            .boxed()
                            .collect(Collectors.toMap(offset -> partition, offset -> offset)));
        }
    }

    /** Follows all partitions, including those that are added later. */
    void followAll() {
        try (TopicReader reader = outages.open(() -> partitions.openAll(following()))) {
            follow(() -> reader.poll(POLL), reader::isFinished, reader::positions, reader::heldBackAt);
        }
    }

    private ReaderConfig following() {
        Position start = selection.last().isPresent() ? Position.latest() : selection.start();
        return new ReaderConfig(start, selection.untilOffset(), readerLimit(), true);
    }

    /** A reader's own limit saves traffic, but it also counts the records that are not printed. */
    private long readerLimit() {
        boolean printsAll = selection.filter().isEmpty()
                && selection.until().isEmpty()
                && selection.start().equals(selection.from());
        return printsAll && selection.limit() > 0 ? recordsLeft : 0;
    }

    private void follow(
            Supplier<List<ReceivedRecord>> poll,
            Supplier<Boolean> isFinished,
            Supplier<Map<Integer, Long>> positions,
            Supplier<Map<Integer, Long>> heldBack) {
        if (selection.last().isPresent()) {
            // The last records end where the open reader begins, so none is missed or printed twice.
            printLast(positions.get());
        }
        long untilMillis = selection.untilMillis();
        while (!isFinished.get() && recordsLeft > 0) {
            if (System.currentTimeMillis() >= untilMillis) {
                positions.get().forEach((partition, next) -> printRest(partition, Position.offset(next)));
                partitions.tellIfHeldBack();
                return;
            }
            for (ReceivedRecord record : outages.poll(() -> partitions.pollOrTell(poll))) {
                if (selection.time().millisOf(record) < untilMillis && !print(record)) {
                    return;
                }
            }
            terminal.flush();
            partitions.observeHeldBack(heldBack);
        }
    }

    private void printRest(int partition, Position from) {
        if (recordsLeft > 0) {
            partitions.scan(
                    partition, new ReaderConfig(from, untilOffset(partition), readerLimit(), false), this::print);
        }
    }

    private OptionalLong untilOffset(int partition) {
        return selection.end().stream()
                .mapToLong(end -> partitions.offsetOf(partition, end))
                .findFirst();
    }

    /** @param ends by partition: the offset behind its last record */
    private void printLast(Map<Integer, Long> ends) {
        LastRecords last = new LastRecords(partitions, selection.last().getAsInt(), filter);
        ends.forEach((partition, end) -> last.search(
                partition,
                partitions.offsetOf(partition, selection.start()),
                Math.min(end, untilOffset(partition).orElse(end))));
        last.drainTo(this::print);
        terminal.flush();
    }

    /** Returns whether more records are wanted. */
    private boolean print(ReceivedRecord record) {
        if (filter.test(record)) {
            printer.print(record);
            recordsLeft--;
            printedAny = true;
        }
        return recordsLeft > 0;
    }
}
