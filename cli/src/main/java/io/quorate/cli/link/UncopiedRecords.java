/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.LogRecord;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.link.ReversalStatus.Range;
import io.quorate.client.link.ReversalStatus.Uncopied;
import io.quorate.wire.text.FileKind;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Saves the committed records that only the source of a link has, one line of JSON for each.
 *
 * @param timeout for a read that makes no progress
 */
record UncopiedRecords(QuorateClient source, QuorateClient copy, Path directory, Duration timeout) {
    private static final Duration POLL = Duration.ofMillis(100);

    /** @param file does not exist if there is no record */
    record Saved(Path file, long records) {}

    private interface Sink {
        void accept(Map<String, Object> record) throws IOException;
    }

    /**
     * The file is on the disk when this returns. It replaces no file with other contents.
     *
     * @param stays whether the source keeps the topic. If not, each partition is saved whole unless its history is known to be equal
     */
    Saved save(Uncopied topic, boolean stays) throws IOException {
        long ends = topic.partitions().stream().mapToLong(Range::nextOffset).sum();
        Path folder = Files.createDirectories(directory.resolve(topic.name()));
        String name = topic.groupId() + "-" + ends;
        Path file = folder.resolve(name + ".jsonl");
        Path unfinished = Files.createTempFile(folder, "unfinished", "");
        long records = 0;
        try {
            try (FileChannel channel = FileChannel.open(unfinished, StandardOpenOption.WRITE);
                    Writer out = new BufferedWriter(Channels.newWriter(channel, UTF_8))) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    Range range = topic.partitions().get(number);
                    long from = stays || hasSameHistory(topic.name(), number, range) ? range.fromOffset() : 0;
                    records += read(
                            source,
                            topic.name(),
                            number,
                            from,
                            range.nextOffset(),
                            record -> out.write(Json.write(record) + "\n"));
                }
                out.flush();
                channel.force(true);
            }
            if (records > 0) {
                // An earlier save may have records that the source has lost since.
                for (int number = 2; FileKind.exists(file) && Files.mismatch(file, unfinished) >= 0; number++) {
                    file = folder.resolve(name + "-" + number + ".jsonl");
                }
                Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
                for (Path parent : List.of(folder, directory, directory.resolve(".."))) {
                    try (FileChannel entries = FileChannel.open(parent)) {
                        entries.force(true);
                    }
                }
            }
        } finally {
            Files.deleteIfExists(unfinished);
        }
        return new Saved(file, records);
    }

    /** A restore at the source gives offsets again, and the link may never have seen that. */
    private boolean hasSameHistory(String topic, int partition, Range range) throws IOException {
        long last = range.fromOffset() - 1;
        if (last < 0 || last >= range.nextOffset()) {
            return false;
        }
        List<Map<String, Object>> both = new ArrayList<>();
        read(source, topic, partition, last, last + 1, both::add);
        read(copy, topic, partition, last, last + 1, both::add);
        return both.size() == 2 && both.get(0).equals(both.get(1));
    }

    /** Returns the number of records. */
    private long read(QuorateClient client, String topic, int partition, long from, long until, Sink sink)
            throws IOException {
        long start = Math.max(from, client.admin().tail(topic, partition).lowWatermark());
        if (start >= until) {
            return 0;
        }
        long records = 0;
        ReaderConfig range = ReaderConfig.fromStart()
                .withPosition(ReaderConfig.Position.offset(start))
                .withUntilOffset(until);
        try (Reader reader = client.reader(topic, partition, range)) {
            for (long movedNanos = System.nanoTime(); reader.position() < until; ) {
                long before = reader.position();
                for (ReceivedRecord record : poll(reader)) {
                    sink.accept(json(topic, record));
                    records++;
                }
                if (reader.position() > before) {
                    movedNanos = System.nanoTime();
                } else if (reader.isFinished()
                        || Duration.ofNanos(System.nanoTime() - movedNanos).compareTo(timeout) > 0) {
                    throw new IOException("the read of " + topic + "/" + partition + " has stopped at offset " + before
                            + " instead of " + until);
                }
            }
        }
        return records;
    }

    /** Nothing is left to save of records whose loss was accepted. The reader goes on behind them. */
    private static List<ReceivedRecord> poll(Reader reader) {
        try {
            return reader.poll(POLL);
        } catch (QuorateException e) {
            if (e.kind() != QuorateException.Kind.RECORDS_LOST) {
                throw e;
            }
            return List.of();
        }
    }

    /** The names are those of {@code quorate read -o json}. */
    private static Map<String, Object> json(String topic, ReceivedRecord record) {
        Map<String, Object> object = Json.object(
                "topic", topic,
                "partition", record.partition(),
                "offset", record.offset(),
                "timestampMs", record.timestampMillis());
        record.key().ifPresent(key -> TextBytes.put(object, "key", key));
        TextBytes.put(object, "value", record.hasValue() ? record.value() : null);
        if (!record.headers().isEmpty()) {
            object.put(
                    "headers",
                    record.headers().stream().map(UncopiedRecords::json).toList());
        }
        return object;
    }

    private static Map<String, Object> json(LogRecord.Header header) {
        Map<String, Object> object = Json.object("name", header.name());
        TextBytes.put(object, "value", header.hasValue() ? header.value() : null);
        return object;
    }
}
