/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.ClientMetrics;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.logstore.DirectoryInspection;
import io.quorate.logstore.LogReport;
import io.quorate.logstore.io.ReadOnlyNioDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes lines with one codec to a topic of its own, reads them back, and counts time and bytes. */
final class CodecTrial implements ClientMetrics, AutoCloseable {
    static final int IN_FLIGHT = 1_000;

    /** One round. Processor times are in seconds per million records; that of the nodes is their sum while writing. */
    record Figures(
            double writtenPerSecond, double readPerSecond, double producerCpu, double nodesCpu, double readerCpu) {}

    private final Trial cluster;
    private final Compression compression;
    private final String topic;
    private final QuorateClient client;
    private final long groupId;
    private final AtomicLong wireBytes = new AtomicLong();
    private final List<Figures> rounds = new ArrayList<>();
    private long records;

    CodecTrial(Trial cluster, QuorateContender quorate, Compression compression) {
        this.cluster = cluster;
        this.compression = compression;
        topic = compression.name().toLowerCase(Locale.ROOT);
        client = QuorateClient.connect(quorate.clientConfig().withMetrics(this));
        groupId = client.admin()
                .createTopic(topic, 1, Contender.NODES)
                .partitions()
                .get(0)
                .groupId();
    }

    @Override
    public void onAppended(String name, int partition, int count, long bytes, long sentBytes, long latencyNanos) {
        wireBytes.addAndGet(sentBytes);
    }

    /** Runs one round. The speeds of a warm-up are dropped; its bytes count. */
    void run(List<byte[]> lines, Duration length, boolean warmUp) throws InterruptedException {
        double nodesBefore = cpuSeconds(cluster.processes());
        double beforeWriting = ownCpuSeconds();
        double writtenPerSecond = write(lines, length);
        double nodesCpu = cpuSeconds(cluster.processes()) - nodesBefore;
        double beforeReading = ownCpuSeconds();
        long start = System.nanoTime();
        long count = readBack(lines);
        double readPerSecond = count * 1e9 / (System.nanoTime() - start);
        double millions = count / 1e6;
        Figures figures = new Figures(
                writtenPerSecond,
                readPerSecond,
                (beforeReading - beforeWriting) / millions,
                nodesCpu / millions,
                (ownCpuSeconds() - beforeReading) / millions);
        System.err.println((warmUp ? "warm-up, " : "") + topic + ": " + figures);
        records += count;
        if (!warmUp) {
            rounds.add(figures);
        }
    }

    private double write(List<byte[]> lines, Duration length) throws InterruptedException {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT.withCompression(compression))) {
            Contender.Writer writer =
                    (line, done) -> producer.send(LogRecord.of(line), (result, failure) -> done.accept(failure));
            return new Load(writer, lines).recordsPerSecond(IN_FLIGHT, length);
        }
    }

    private long readBack(List<byte[]> lines) {
        long count = 0;
        try (Reader reader =
                client.reader(topic, 0, new ReaderConfig(Position.offset(records), OptionalLong.empty(), 0, false))) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofSeconds(10))) {
                    if (!Arrays.equals(record.value(), lines.get(Math.floorMod(count++, lines.size())))) {
                        throw new IllegalStateException(
                                "offset " + record.offset() + " of " + topic + " is not the line that was sent");
                    }
                }
            }
        }
        return count;
    }

    private static double ownCpuSeconds() {
        return cpuSeconds(Stream.of(ProcessHandle.current()));
    }

    static double cpuSeconds(Stream<ProcessHandle> processes) {
        return processes
                .mapToDouble(process -> process.info()
                        .totalCpuDuration()
                        .map(used -> used.toNanos() / 1e9)
                        .orElse(Double.NaN))
                .sum();
    }

    /** The codec's row of the table. The nodes must have ended, because their files are read. */
    String row() throws IOException {
        return Stream.of(
                        topic,
                        Comparison.cell(rounds, Figures::writtenPerSecond, "%,.0f"),
                        Comparison.cell(rounds, Figures::readPerSecond, "%,.0f"),
                        perRecord(wireBytes.get()),
                        perRecord(diskBytes()),
                        Comparison.cell(rounds, Figures::producerCpu, "%.2f"),
                        Comparison.cell(rounds, Figures::nodesCpu, "%.2f"),
                        Comparison.cell(rounds, Figures::readerCpu, "%.2f"))
                .collect(Collectors.joining(" | ", "| ", " |"));
    }

    private String perRecord(long bytes) {
        return String.format(Locale.ROOT, "%.1f", (double) bytes / records);
    }

    /** The used part of one replica's segments. The files are longer, because zeros are written ahead. */
    private long diskBytes() throws IOException {
        try (DirectoryInspection data = DirectoryInspection.find(
                        new ReadOnlyNioDisk(), cluster.homeOf(1).resolve("data"), Optional.empty())
                .orElseThrow()) {
            return data.group(groupId).inspect((file, position, size) -> {}).segments().stream()
                    .mapToLong(LogReport.SegmentReport::usedBytes)
                    .sum();
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
