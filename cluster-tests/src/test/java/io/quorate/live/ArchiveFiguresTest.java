/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the archive on three nodes as they are shipped. The cases take turns within each round, so that all see the same
 * machine. A first round warms up. Each figure is printed as the median of the rounds, with their range.
 *
 * <ul>
 *   <li>{@code -Dfigures.seconds=3}: the length of one turn
 *   <li>{@code -Dfigures.segment.mib=128}: the size of a segment. A cold read has two
 *   <li>{@code -Dfigures.delay.ms=30}: the round trip to the bucket, for cold reads
 *   <li>{@code -Dfigures.interval.ms=1000}: requests are counted with this {@code archive.interval_ms}, and scaled to the default
 * </ul>
 */
@Tag("archive")
@DisplayName("The figures of the archive")
@EnabledIfSystemProperty(
        named = "figures.rounds",
        matches = "\\d+",
        disabledReason = "a measurement: -Dfigures.rounds=3")
class ArchiveFiguresTest {
    private static final int ROUNDS = Integer.getInteger("figures.rounds", 3);
    private static final int SECONDS = Integer.getInteger("figures.seconds", 3);
    private static final int SEGMENT_MIB = Integer.getInteger("figures.segment.mib", 128);
    private static final int DELAY_MILLIS = Integer.getInteger("figures.delay.ms", 30);
    private static final int INTERVAL_MILLIS = Integer.getInteger("figures.interval.ms", 1_000);

    private static final long SEGMENT_RECORDS = (long) SEGMENT_MIB * NumberedBulk.PER_MIB;
    private static final long READ_RECORDS = 2 * SEGMENT_RECORDS;
    private static final int READ_RECORDS_PER_SECOND = 100_000_000 / NumberedBulk.VALUE_BYTES;
    private static final int WRITES_PER_SECOND = 1_000;
    private static final int PARTITIONS = 10;

    /** With the default interval of 50 s. */
    private static final int RECEIPTS_PER_HOUR = 72;

    private static final List<String> CALLS = List.of("PUT", "GET", "LIST", "COPY", "DELETE");
    private static final String UPLOADED = "quorate_archive_bytes_total{call=\"PUT\"}";
    private static final String FETCHED = "quorate_archive_bytes_total{call=\"GET\"}";
    private static final LogRecord SMALL = LogRecord.of(new byte[1 << 10]);

    private record Appender(String name, ArchivingCluster cluster, NumberedBulk writer) {}

    private final Map<String, List<Double>> figures = new LinkedHashMap<>();
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    /** -1 warms up. */
    private int round;

    @TempDir
    private Path directory;

    @Test
    @DisplayName("appends at full speed without an archive, with a directory and with SeaweedFS")
    void appends() throws IOException {
        List<Appender> turns = new ArrayList<>(List.of(
                appender("none", List.of()),
                appender("directory", archiveInDirectory()),
                appender("SeaweedFS", startStore().settings("figures"))));
        for (round = -1; round < ROUNDS; round++) {
            Map<String, Double> rates = new LinkedHashMap<>();
            turns.forEach(turn -> rates.put(turn.name(), append(turn)));
            for (String name : List.of("directory", "SeaweedFS")) {
                note("appends, " + name + " to none (aim: 0.9)", rates.get(name) / rates.get("none"));
            }
            Collections.rotate(turns, 1);
        }
    }

    private Appender appender(String name, List<String> archive) throws IOException {
        ArchivingCluster cluster = start(name, archive);
        QuorateClient client = closeLater(cluster.live().connect());
        client.admin().createTopic("bulk", 1, 3, TopicOptions.NONE.withRetentionBytes(8L * SEGMENT_MIB << 20));
        return new Appender(name, cluster, closeLater(new NumberedBulk(client, "bulk")));
    }

    /** Returns MB/s, once the uploads have ended that would slow the next turn. */
    private double append(Appender turn) {
        ArchivingCluster cluster = turn.cluster();
        boolean archives = !turn.name().equals("none");
        long uploaded = archives ? cluster.sum(UPLOADED) : 0;
        List<Long> calls = archives ? calls(cluster) : List.of();
        long first = turn.writer().acknowledged();
        long begin = System.nanoTime();
        while (secondsSince(begin) < SECONDS) {
            turn.writer().send(NumberedBulk.PER_MIB);
        }
        turn.writer().flush();
        double bytes = (turn.writer().acknowledged() - first) * (double) NumberedBulk.VALUE_BYTES;
        double rate = bytes / 1e6 / secondsSince(begin);
        note("appends, " + turn.name() + ", MB/s", rate);
        if (archives) {
            note("appends, " + turn.name() + ", share uploaded meanwhile", (cluster.sum(UPLOADED) - uploaded) / bytes);
            awaitUploads(cluster, turn.writer());
            noteCalls("calls per GiB, " + turn.name(), calls, calls(cluster), (1 << 30) / bytes);
        }
        return rate;
    }

    /** Only the last segment waits for the next receipt. */
    private static void awaitUploads(ArchivingCluster cluster, NumberedBulk writer) {
        long sealed = (writer.acknowledged() - SEGMENT_RECORDS) * NumberedBulk.VALUE_BYTES;
        AtomicLong last = new AtomicLong(-1);
        Await.slowly("the uploads have ended", Duration.ofMinutes(10), () -> {
            long now = cluster.sum(UPLOADED);
            return last.getAndSet(now) == now && now >= sealed;
        });
    }

    @Test
    @DisplayName("cold reads from a distant bucket, and a writer at the same leader beside them")
    void reads() throws IOException {
        List<String> archive = new ArrayList<>(startStore().settings("figures"));
        Balancer relay = closeLater(new Balancer(archive.stream()
                .filter(setting -> setting.startsWith("archive.endpoint="))
                .toList()));
        archive.add("archive.endpoint=http://" + relay.address());
        ArchivingCluster cluster = start("reads", archive);
        QuorateClient client = closeLater(cluster.live().connect());
        TopicOptions tiered =
                TopicOptions.NONE.withSettings(Map.of("remote.storage.enable", "true", "local.retention.ms", "0"));
        createAtNodeOne(client, "cold", tiered);
        createAtNodeOne(client, "local", TopicOptions.NONE);
        createAtNodeOne(client, "calm", TopicOptions.NONE);
        fill(client, "local", READ_RECORDS);
        // Each round reads older packs than the one before, so that nothing of its first pack is cached.
        long coldRecords = (ROUNDS + 1) * READ_RECORDS;
        fill(client, "cold", coldRecords + SEGMENT_RECORDS);
        Await.slowly("the records have left the disks", Duration.ofMinutes(10), () -> {
            long fetched = cluster.sum(FETCHED);
            read(client, "cold", coldRecords - 1, 1, new Pace(0), new AtomicBoolean());
            // The nodes also fetch small objects for themselves.
            return cluster.sum(FETCHED) - fetched >= NumberedBulk.VALUE_BYTES;
        });
        relay.delayAnswers(DELAY_MILLIS);

        Producer calm =
                closeLater(cluster.live().connect()).producer("calm", ProducerConfig.DEFAULT.withLinger(Duration.ZERO));
        for (round = -1; round < ROUNDS; round++) {
            long from = (ROUNDS - 1 - round) * READ_RECORDS;
            long fetched = cluster.sum(FETCHED);
            long begin = System.nanoTime();
            double first = read(client, "cold", from, READ_RECORDS, new Pace(0), new AtomicBoolean());
            double bytes = (double) READ_RECORDS * NumberedBulk.VALUE_BYTES;
            note("cold read, MB/s (aim: 100)", bytes / 1e6 / secondsSince(begin));
            note("cold read, ms to the first record (aim: 200)", 1e3 * first);
            double share = (cluster.sum(FETCHED) - fetched) / bytes;
            assertTrue(share > 0.8, "of the records only " + share + " have come from the bucket");

            double alone = p99Millis(calm);
            note("writer alone, p99 in ms", alone);
            // Local reads show how much of the rise is only the competition for processors.
            for (String topic : List.of("cold", "local")) {
                double beside = p99Beside(calm, client, topic, topic.equals("cold") ? from : 0);
                note("writer beside " + topic + " reads of up to 100 MB/s, p99 in ms", beside);
                note("writer beside " + topic + " reads, to alone (aim for cold: 1.25)", beside / alone);
            }
        }
    }

    private static void createAtNodeOne(QuorateClient client, String topic, TopicOptions options) {
        client.admin().createTopic(topic, 1, 3, options);
        client.admin().movePartition(topic, 0, List.of(1, 2, 3));
        Await.until(
                "node 1 leads " + topic,
                Await.HANG,
                () -> client.admin().describeTopic(topic).partitions().get(0).leaderId() == 1);
    }

    private static void fill(QuorateClient client, String topic, long records) {
        try (NumberedBulk writer = new NumberedBulk(client, topic)) {
            writer.send(records);
            writer.flush();
        }
    }

    /** Returns the seconds until the first record came. */
    private static double read(
            QuorateClient client, String topic, long from, long count, Pace pace, AtomicBoolean stop) {
        long begin = System.nanoTime();
        double first = 0;
        long next = from;
        ReaderConfig range = ReaderConfig.fromStart()
                .withPosition(new ReaderConfig.Position.Offset(from))
                .withLimit(count);
        try (Reader reader = client.reader(topic, 0, range)) {
            while (next < from + count && !stop.get()) {
                List<ReceivedRecord> records = reader.poll(Await.HANG);
                assertFalse(records.isEmpty(), "the read hangs");
                first = next == from ? secondsSince(begin) : first;
                for (ReceivedRecord record : records) {
                    NumberedBulk.check(next++, record.offset(), record.value());
                }
                pace.await(next - from);
            }
        }
        return first;
    }

    private static double p99Beside(Producer writer, QuorateClient client, String topic, long from) {
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Void> reading = CompletableFuture.runAsync(
                () -> {
                    while (!stop.get()) {
                        read(client, topic, from, READ_RECORDS, new Pace(READ_RECORDS_PER_SECOND), stop);
                    }
                },
                task -> new Thread(task, "reader").start());
        try {
            return p99Millis(writer);
        } finally {
            stop.set(true);
            reading.join();
        }
    }

    /** A latency counts from the moment at which its record was due. */
    private static double p99Millis(Producer writer) {
        List<CompletableFuture<Long>> nanos = new ArrayList<>();
        long begin = System.nanoTime();
        Pace pace = new Pace(WRITES_PER_SECOND);
        for (int number = 0; number < WRITES_PER_SECOND * SECONDS; number++) {
            long due = begin + TimeUnit.SECONDS.toNanos(number) / WRITES_PER_SECOND;
            pace.await(number);
            nanos.add(writer.send(SMALL).thenApply(result -> System.nanoTime() - due));
        }
        return nanos.stream().map(CompletableFuture::join).sorted().toList().get(nanos.size() * 99 / 100) / 1e6;
    }

    @Test
    @DisplayName("calls to the bucket while ten partitions are idle, and while each gets records in each interval")
    void requests() throws IOException {
        List<String> archive = new ArrayList<>(archiveInDirectory());
        archive.add("archive.interval_ms=" + INTERVAL_MILLIS);
        ArchivingCluster cluster = start("requests", archive);
        QuorateClient client = closeLater(cluster.live().connect());
        client.admin().createTopic("orders", PARTITIONS, 3);
        List<Producer> producers = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> client.producer("orders", ProducerConfig.DEFAULT.withPartition(partition)))
                .toList();
        for (round = -1; round < ROUNDS; round++) {
            countCalls("idle", cluster, () -> {});
            countCalls("busy", cluster, () -> producers.forEach(producer -> producer.send(SMALL)));
        }
    }

    /** Counts from one receipt to a later one. The first two may still have records of the turn before. */
    private void countCalls(String state, ArchivingCluster cluster, Runnable load) {
        long fromMillis = awaitTwoReceipts(cluster, load);
        List<Long> before = calls(cluster);
        // A slow look at the metrics may miss a receipt, so their times tell their number.
        long receipts = Math.round((awaitTwoReceipts(cluster, load) - fromMillis) / (double) INTERVAL_MILLIS);
        noteCalls("calls per hour, " + state, before, calls(cluster), (double) RECEIPTS_PER_HOUR / receipts);
    }

    /** Returns the time of the second. */
    private static long awaitTwoReceipts(ArchivingCluster cluster, Runnable load) {
        long goal = cluster.archivedUntilMillis() + 3L * INTERVAL_MILLIS / 2;
        return Await.value("two more receipts are written", Duration.ofMinutes(3), () -> {
            load.run();
            return Optional.of(cluster.archivedUntilMillis()).filter(millis -> millis > goal);
        });
    }

    private static List<Long> calls(ArchivingCluster cluster) {
        return CALLS.stream()
                .map(call -> cluster.sum("quorate_archive_calls_total{call=\"" + call + "\"}"))
                .toList();
    }

    private void noteCalls(String what, List<Long> before, List<Long> after, double factor) {
        for (int call = 0; call < CALLS.size(); call++) {
            note(what + ", " + CALLS.get(call), factor * (after.get(call) - before.get(call)));
        }
    }

    private S3Store startStore() throws IOException {
        return closeLater(S3Store.start(S3Store.Kind.SEAWEEDFS, directory.resolve("store")));
    }

    private List<String> archiveInDirectory() throws IOException {
        return List.of("archive.url=" + Files.createDirectory(directory.resolve("archive")));
    }

    private ArchivingCluster start(String name, List<String> archive) throws IOException {
        Path home = directory.resolve(name);
        return closeLater(new ArchivingCluster(
                home,
                List.of(ShippedLauncher.in(home).toString()),
                archive,
                "log.segment_bytes=" + SEGMENT_MIB + "MiB",
                "log.zero_ahead_bytes=" + Math.min(16, SEGMENT_MIB) + "MiB",
                "scrub.bytes_per_second=0"));
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    private void note(String figure, double value) {
        if (round >= 0) {
            figures.computeIfAbsent(figure, first -> new ArrayList<>()).add(value);
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        open.push(resource);
        return resource;
    }

    @AfterEach
    void printAndStop() {
        figures.forEach((figure, values) -> {
            Collections.sort(values);
            System.out.printf(
                    Locale.ROOT,
                    "%-66s %8.2f  (%.2f to %.2f)%n",
                    figure,
                    values.get(values.size() / 2),
                    values.get(0),
                    values.get(values.size() - 1));
        });
        assertAll(open.stream().map(each -> each::close));
    }
}
