/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.node.links.proof.PartitionRecords;
import io.quorate.node.links.proof.SourceReader.Partition;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * One partition of this cluster, as the Java client reads it.
 *
 * @param showsAppendTime whether Kafka's consumers get the time of the append as the timestamp
 * @param timeout for a read that makes no progress
 */
record CopiedPartition(QuorateClient client, Partition partition, boolean showsAppendTime, Duration timeout)
        implements PartitionRecords {
    private static final Duration POLL = Duration.ofMillis(100);

    @Override
    public long start() throws IOException {
        try {
            return client.admin().tail(partition.topic(), partition.number()).lowWatermark();
        } catch (QuorateException e) {
            throw failure(e);
        }
    }

    @Override
    public long end() throws IOException {
        try (Reader reader = open(ReaderConfig.fromStart().withPosition(ReaderConfig.Position.latest()))) {
            return reader.position();
        }
    }

    @Override
    public Cursor read(long from, long until) throws IOException {
        return new Read(from, until);
    }

    private Reader open(ReaderConfig config) throws IOException {
        try {
            return client.reader(partition.topic(), partition.number(), config);
        } catch (QuorateException e) {
            throw failure(e);
        }
    }

    private static IOException failure(QuorateException e) {
        String message = "the copy cannot be read: " + e.getMessage();
        return e.kind() == QuorateException.Kind.TRIMMED
                ? new OutOfRangeException(message, e)
                : new IOException(message, e);
    }

    private Entry entryOf(ReceivedRecord record) {
        return new Entry(
                record.offset(),
                showsAppendTime ? record.appendTimeMillis() : record.timestampMillis(),
                Entry.wrap(record.key().orElse(null)),
                Entry.wrap(record.hasValue() ? record.value() : null),
                record.headers().stream()
                        .map(header -> new Header(header.name(), Entry.wrap(header.hasValue() ? header.value() : null)))
                        .toList());
    }

    private final class Read implements Cursor {
        private final long until;
        private Reader reader;
        private long openedAt;
        private Iterator<ReceivedRecord> polled = Collections.emptyIterator();

        Read(long from, long until) throws IOException {
            this.until = until;
            this.openedAt = from;
            this.reader = open(range(from, until));
        }

        @Override
        public @Nullable Entry next() throws IOException {
            long movedNanos = System.nanoTime();
            while (!polled.hasNext()) {
                long before = reader.position();
                if (before >= until) {
                    return null;
                }
                if (reader.isFinished()) {
                    throw new IOException(
                            "the read of the copy has ended at offset " + before + " instead of " + until);
                }
                poll();
                if (reader.position() > before) {
                    movedNanos = System.nanoTime();
                } else if (Duration.ofNanos(System.nanoTime() - movedNanos).compareTo(timeout) > 0) {
                    throw new IOException("the read of the copy has stalled at offset " + before);
                }
            }
            return entryOf(polled.next());
        }

        private void poll() throws IOException {
            try {
                polled = reader.poll(POLL).iterator();
            } catch (QuorateException e) {
                if (e.kind() == QuorateException.Kind.RECORDS_LOST) {
                    // The reader has passed them, so they count as a hole.
                    return;
                }
                if (e.kind() != QuorateException.Kind.DELETES_MISSED || reader.position() == openedAt) {
                    throw failure(e);
                }
                // The comparison expects tombstones to vanish, so it can go on as a new reader.
                openedAt = reader.position();
                reader.close();
                reader = open(range(openedAt, until));
            }
        }

        @Override
        public void close() {
            reader.close();
        }
    }

    private static ReaderConfig range(long from, long until) {
        return ReaderConfig.fromStart()
                .withPosition(ReaderConfig.Position.offset(from))
                .withUntilOffset(until);
    }
}
