/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.base.Durations;
import io.quorate.cli.bench.TransactionChecker.Anomaly;
import io.quorate.cli.bench.TransactionChecker.Outcome;
import io.quorate.cli.output.Json;
import io.quorate.client.measure.ProcessorTimes;
import io.quorate.client.measure.ProcessorTimes.ThreadTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * The result of one run, as text and as JSON.
 *
 * @param shape             topic and load in words
 * @param acknowledged      measured records, without those of the warm-up
 * @param acknowledgedInAll including those of the warm-up
 * @param failures          failed records by reason and outcome
 * @param delivery          empty without readers
 * @param machine           the nodes and their disk while measuring, as far as known
 * @param transactions      including those of the warm-up; their anomalies count only with a verification
 * @param rawDisk           the measurements of the disk alone, if requested
 */
record BenchReport(
        String topic,
        String shape,
        int recordBytes,
        long acknowledged,
        long acknowledgedInAll,
        long failed,
        Map<String, Long> failures,
        long elapsedNanos,
        long longestPauseNanos,
        Histogram latencyMicros,
        Optional<Delivery> delivery,
        MachineWatch.Result machine,
        Optional<Verification.Result> verification,
        Optional<TransactionChecker.Result> transactions,
        List<DiskBaseline.Result> rawDisk) {
    private static final int LISTED_THREADS = 16;

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("bench     " + topic + " · " + shape);
        if (acknowledgedInAll + failed > 0
                || delivery.filter(Delivery::fromStart).isEmpty()) {
            lines.addAll(linesOfAppends());
        }
        machine.longestFlushNanos()
                .ifPresent(nanos ->
                        lines.add("disk      longest flush of a file beside the nodes " + Durations.format(nanos)));
        delivery.ifPresent(read -> lines.add(String.format(
                Locale.ROOT,
                "delivered %,d records in %s · %,.0f records/s · %s",
                read.records(),
                Durations.format(read.elapsedNanos()),
                read.recordsPerSecond(),
                read.shape())));
        cpu().ifPresent(used -> {
            lines.add(String.format(
                    Locale.ROOT,
                    "servers   %.1f CPU seconds per million records, all nodes together",
                    perMillion(used.seconds())));
            used.threads().stream()
                    .findFirst()
                    .ifPresent(busiest -> lines.add(String.format(
                            Locale.ROOT,
                            "          of these %.2f in the busiest thread, %s · %.2f in Java's compilers",
                            perMillion(busiest.seconds()),
                            busiest.name(),
                            perMillion(used.compilerSeconds()))));
        });
        verification.ifPresent(found -> lines.add(String.format(
                Locale.ROOT,
                "verify    acked %,d · read %,d · lost %,d · duplicated %,d · reordered %,d · moved %,d · corrupted %,d%s%s",
                acknowledgedInAll,
                found.read(),
                found.lost(),
                found.duplicated(),
                found.reordered(),
                found.moved(),
                found.corrupted(),
                found.unacknowledged() == 0
                        ? ""
                        : String.format(Locale.ROOT, " · there without acknowledgement %,d", found.unacknowledged()),
                found.overtaken() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT, " · overtaken (no fault without --keys) %,d", found.overtaken()))));
        transactions.ifPresent(found -> {
            lines.add("outcomes  " + inWords(Outcome.values(), found::count));
            verification.ifPresent(read -> lines.add("anomalies " + inWords(Anomaly.values(), found::count)));
        });
        rawDisk.forEach(disk -> lines.add("raw disk  " + disk.line()
                + String.format(Locale.ROOT, " · the cluster reached %.0f %%", 100 * shareOf(disk))));
        return lines;
    }

    private static <K extends Enum<K>> String inWords(K[] kinds, ToLongFunction<K> count) {
        return Stream.of(kinds)
                .map(kind -> String.format(
                        Locale.ROOT,
                        "%s %,d",
                        kind.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                        count.applyAsLong(kind)))
                .collect(Collectors.joining(" · "));
    }

    boolean isClean() {
        return verification.isEmpty()
                || (verification.get().isClean()
                        && transactions.map(TransactionChecker.Result::isClean).orElse(true));
    }

    private List<String> linesOfAppends() {
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                Locale.ROOT,
                "acked     %,d records in %s · %,.0f records/s · %.1f MB/s · failed %,d",
                acknowledged,
                Durations.format(elapsedNanos),
                recordsPerSecond(),
                megabytesPerSecond(),
                failed));
        failures.forEach((reason, count) -> lines.add(String.format(Locale.ROOT, "          %s: %,d", reason, count)));
        lines.add("latency   p50 " + millis(50) + " · p90 " + millis(90) + " · p99 " + millis(99) + " · p99.9 "
                + millis(99.9) + " · max " + millis(100) + " ms");
        lines.add("pause     longest between two acknowledgements " + Durations.format(longestPauseNanos));
        return lines;
    }

    Map<String, Object> json() {
        Map<String, Object> object = Json.object(
                "topic",
                topic,
                "load",
                shape,
                "recordBytes",
                recordBytes,
                "acknowledged",
                acknowledged,
                "acknowledgedInAll",
                acknowledgedInAll,
                "failed",
                failed,
                "failures",
                new TreeMap<>(failures),
                "elapsedMs",
                elapsedNanos / 1e6,
                "recordsPerSecond",
                recordsPerSecond(),
                "megabytesPerSecond",
                megabytesPerSecond(),
                "latencyMs",
                Json.object(
                        "p50", percentile(50),
                        "p90", percentile(90),
                        "p99", percentile(99),
                        "p999", percentile(99.9),
                        "max", percentile(100)),
                "longestPauseMs",
                longestPauseNanos / 1e6);
        machine.longestFlushNanos().ifPresent(nanos -> object.put("longestDiskFlushMs", nanos / 1e6));
        delivery.ifPresent(read -> object.put(
                "delivery",
                Json.object(
                        "readers", read.readers(),
                        "records", read.records(),
                        "elapsedMs", read.elapsedNanos() / 1e6,
                        "recordsPerSecond", read.recordsPerSecond())));
        object.put(
                "serverCpuSecondsPerMillionRecords",
                cpu().map(used -> perMillion(used.seconds())).orElse(null));
        cpu().filter(used -> !used.threads().isEmpty()).ifPresent(used -> {
            object.put("compilerCpuSecondsPerMillionRecords", perMillion(used.compilerSeconds()));
            object.put(
                    "busiestThreads",
                    used.threads().stream()
                            .filter(thread -> thread.seconds() > 0)
                            .limit(LISTED_THREADS)
                            .map(this::json)
                            .toList());
        });
        verification.ifPresent(found -> object.put(
                "verification",
                Json.object(
                        "read", found.read(),
                        "lost", found.lost(),
                        "duplicated", found.duplicated(),
                        "reordered", found.reordered(),
                        "moved", found.moved(),
                        "corrupted", found.corrupted(),
                        "unacknowledged", found.unacknowledged(),
                        "overtaken", found.overtaken())));
        transactions.ifPresent(found -> object.put("transactions", json(found)));
        List<Object> raw = new ArrayList<>();
        for (DiskBaseline.Result disk : rawDisk) {
            Map<String, Object> one = disk.json();
            one.put("clusterShare", shareOf(disk));
            raw.add(one);
        }
        if (!raw.isEmpty()) {
            object.put("rawDisk", raw);
        }
        return object;
    }

    private Map<String, Object> json(TransactionChecker.Result found) {
        Map<String, Object> object = Json.object(
                "committed", found.count(Outcome.COMMITTED),
                "aborted", found.count(Outcome.ABORTED),
                "unknown", found.count(Outcome.UNKNOWN));
        verification.ifPresent(read -> object.putAll(Json.object(
                "abortedReads", found.count(Anomaly.ABORTED_READ),
                "lostWrites", found.count(Anomaly.LOST_WRITE),
                "torn", found.count(Anomaly.TORN),
                "duplicates", found.count(Anomaly.DUPLICATE),
                "neverWritten", found.count(Anomaly.NEVER_WRITTEN))));
        return object;
    }

    private Map<String, Object> json(ThreadTime thread) {
        return Json.object("name", thread.name(), "cpuSecondsPerMillionRecords", perMillion(thread.seconds()));
    }

    private double shareOf(DiskBaseline.Result disk) {
        return megabytesPerSecond() / disk.megabytesPerSecond();
    }

    double recordsPerSecond() {
        return elapsedNanos <= 0 ? 0 : acknowledged * 1e9 / elapsedNanos;
    }

    double megabytesPerSecond() {
        return recordsPerSecond() * recordBytes / 1e6;
    }

    private Optional<ProcessorTimes.Used> cpu() {
        return machine.cpu().filter(used -> servedRecords() > 0);
    }

    private double perMillion(double seconds) {
        return seconds * 1e6 / servedRecords();
    }

    /** The records for which the nodes worked: those appended, or those delivered if nothing was appended meanwhile. */
    private long servedRecords() {
        return delivery.filter(Delivery::fromStart).map(Delivery::records).orElse(acknowledged);
    }

    private double percentile(double percentile) {
        return latencyMicros.getValueAtPercentile(percentile) / 1e3;
    }

    private String millis(double percentile) {
        return String.format(Locale.ROOT, "%.1f", percentile(percentile));
    }
}
