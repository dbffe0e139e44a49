/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/** A log of Kafka, written with Kafka's own classes. It knows which records a consumer of committed records gets. */
final class SourceLog {
    static final long TIME = 1_700_000_000_000L;
    static final long APPEND_TIME = TIME + 5_000_000;

    /** @param records as {@link #show} writes them, by offset */
    record Batch(long nextOffset, int epoch, ByteBuffer bytes, Map<Long, String> records) {}

    private record Abort(long producer, long firstOffset, long markerOffset) {}

    final List<Batch> batches = new ArrayList<>();
    long nextOffset;

    private final Random random;
    private final List<Abort> aborts = new ArrayList<>();

    /** The first offset and the batches of each open transaction, by producer. */
    private final Map<Long, Long> firstOffsets = new TreeMap<>();

    private final Map<Long, List<Batch>> undecided = new TreeMap<>();
    private int epoch;

    SourceLog(long seed) {
        random = new Random(seed);
    }

    static SourceLog generate(long seed) {
        SourceLog log = new SourceLog(seed);
        Random random = log.random;
        log.nextOffset = random.nextBoolean() ? 0 : random.nextLong(1L << 40);
        for (int i = 0; i < 40; i++) {
            log.epoch += random.nextInt(8) == 0 ? 1 : 0;
            log.nextOffset += random.nextInt(8) == 0 ? random.nextInt(50) : 0;
            CompressionType codec = CompressionType.forId(random.nextInt(5));
            long producer = random.nextInt(3);
            switch (random.nextInt(10)) {
                case 0 ->
                    log.add(
                            random.nextInt(2),
                            codec == CompressionType.ZSTD ? CompressionType.LZ4 : codec,
                            -1,
                            random.nextBoolean());
                case 1 -> log.addEmpty();
                case 2, 3 -> log.end(producer, random.nextBoolean());
                case 4, 5, 6 -> log.add(2, codec, producer, random.nextInt(3) == 0);
                default -> log.add(2, codec, -1, random.nextBoolean());
            }
        }
        return log;
    }

    /** @param producer of a transaction; negative for none */
    void add(int magic, CompressionType codec, long producer, boolean isCleaned) {
        int span = magic < 2 && codec == CompressionType.NONE ? 1 : 1 + random.nextInt(8);
        boolean hasAppendTime = magic > 0 && random.nextInt(4) == 0;
        boolean hasProducer = producer >= 0 || (magic == 2 && random.nextBoolean());
        MemoryRecordsBuilder builder = new MemoryRecordsBuilder(
                new ByteBufferOutputStream(1024),
                (byte) magic,
                Compression.of(codec).build(),
                magic == 0
                        ? TimestampType.NO_TIMESTAMP_TYPE
                        : hasAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                nextOffset,
                hasAppendTime ? APPEND_TIME : -1,
                !hasProducer ? -1 : producer >= 0 ? producer : random.nextInt(3),
                (short) (hasProducer ? 3 : -1),
                hasProducer ? 17 : -1,
                producer >= 0,
                false,
                magic == 2 ? epoch : -1,
                Integer.MAX_VALUE,
                magic == 2 && isCleaned && random.nextBoolean() ? TIME + 86_400_000 : -1);
        Map<Long, String> records = new TreeMap<>();
        int survivor = random.nextInt(span);
        long last = 0;
        for (int i = 0; i < span; i++) {
            if (!isCleaned || i == survivor || random.nextBoolean()) {
                last = nextOffset + i;
                long timestamp = magic == 0 || random.nextInt(20) == 0 ? -1 : TIME + random.nextInt(1000);
                byte[] key = someBytes();
                byte[] value = someBytes();
                byte[] header = someBytes();
                boolean hasHeader = magic == 2 && random.nextBoolean();
                builder.appendWithOffset(
                        last,
                        timestamp,
                        key,
                        value,
                        hasHeader ? new Header[] {new RecordHeader("é", header)} : new Header[0]);
                records.put(
                        last,
                        show(
                                hasAppendTime ? APPEND_TIME : timestamp,
                                key,
                                value,
                                hasHeader ? "é" + Arrays.toString(header) : ""));
            }
        }
        if (magic == 2) {
            last = nextOffset + span - 1;
            builder.overrideLastOffset(last);
        }
        Batch batch =
                new Batch(last + 1, magic == 2 ? epoch : -1, builder.build().buffer(), records);
        if (producer >= 0) {
            firstOffsets.putIfAbsent(producer, nextOffset);
            undecided.computeIfAbsent(producer, none -> new ArrayList<>()).add(batch);
        }
        append(batch);
    }

    /** Adds the bytes of a batch whose records no test reads. */
    void add(MemoryRecords records, int offsets) {
        append(new Batch(nextOffset + offsets, epoch, records.buffer(), Map.of()));
    }

    /** The cleaner keeps the header of a producer's last batch, which may be a marker. */
    private void addEmpty() {
        ByteBuffer bytes = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        boolean isMarker = random.nextBoolean();
        long last = nextOffset + (isMarker ? 0 : random.nextInt(4));
        DefaultRecordBatch.writeEmptyHeader(
                bytes,
                (byte) 2,
                random.nextInt(3),
                (short) 3,
                17,
                nextOffset,
                last,
                epoch,
                TimestampType.CREATE_TIME,
                TIME,
                isMarker,
                isMarker);
        append(new Batch(last + 1, epoch, bytes.flip(), Map.of()));
    }

    void end(long producer, boolean commits) {
        Long first = firstOffsets.remove(producer);
        List<Batch> decided = undecided.remove(producer);
        if (first != null && !commits) {
            aborts.add(new Abort(producer, first, nextOffset));
            decided.forEach(batch -> batch.records().clear());
        }
        EndTransactionMarker marker =
                new EndTransactionMarker(commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0);
        add(MemoryRecords.withEndTransactionMarker(nextOffset, TIME, epoch, producer, (short) 3, marker), 1);
    }

    private void append(Batch batch) {
        batches.add(batch);
        nextOffset = batch.nextOffset();
    }

    long stableOffset() {
        return firstOffsets.values().stream().min(Long::compare).orElse(nextOffset);
    }

    Map<Long, String> committed(long from, long to) {
        TreeMap<Long, String> all = new TreeMap<>();
        batches.forEach(batch -> all.putAll(batch.records()));
        return all.subMap(from, Math.max(from, to));
    }

    /** Answers as a broker does, but also with the batches after the stable offset. */
    PartitionData fetch(long offset, int maxBytes) {
        List<Batch> served =
                batches.stream().filter(batch -> batch.nextOffset() > offset).toList();
        ByteBuffer bytes = ByteBuffer.allocate(
                served.stream().mapToInt(batch -> batch.bytes().remaining()).sum());
        served.forEach(batch -> bytes.put(batch.bytes().duplicate()));
        int firstBytes = served.isEmpty() ? 0 : served.get(0).bytes().remaining();
        List<AbortedTransaction> listed = new ArrayList<>();
        aborts.stream()
                .filter(abort -> abort.markerOffset() >= offset)
                .forEach(abort -> listed.add(
                        new AbortedTransaction().setProducerId(abort.producer()).setFirstOffset(abort.firstOffset())));
        Collections.shuffle(listed, random);
        return new PartitionData()
                .setLastStableOffset(stableOffset())
                .setAbortedTransactions(listed)
                .setRecords(MemoryRecords.readableRecords(
                        bytes.slice(0, Math.min(bytes.capacity(), Math.max(firstBytes, maxBytes)))));
    }

    static String show(long timestamp, byte[] key, byte[] value, String headers) {
        return timestamp + " " + Arrays.toString(key) + " " + Arrays.toString(value) + " " + headers;
    }

    private byte[] someBytes() {
        return random.nextInt(5) == 0
                ? null
                : String.valueOf(random.nextInt(100)).repeat(random.nextInt(5)).getBytes(UTF_8);
    }
}
