/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** Writes gigabytes to one partition. Each value follows from its offset, so a reader checks it without a record of the past. */
final class NumberedBulk implements AutoCloseable {
    static final int VALUE_BYTES = 16 << 10;
    static final int PER_MIB = (1 << 20) / VALUE_BYTES;

    /** A prime, so that the same noise comes back only rarely at the same place of a batch. */
    private static final int SHIFTS = 1_000_003;

    private static final byte[] NOISE = new byte[SHIFTS + VALUE_BYTES];

    static {
        new Random(1).nextBytes(NOISE);
    }

    private final Producer producer;
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<String> failure = new AtomicReference<>("");
    private long sent;

    /** The partition must be empty. Appends wait for as long as they are refused. */
    NumberedBulk(QuorateClient client, String topic) {
        producer = client.producer(
                topic,
                ProducerConfig.DEFAULT
                        .withPartition(0)
                        .withCompression(Compression.NONE)
                        .withMaxBufferedBytes(8 << 20)
                        .withDeliveryTimeout(Duration.ofDays(1)));
    }

    private static int shiftOf(long offset) {
        return (int) (offset * VALUE_BYTES % SHIFTS);
    }

    /** Returns when the records are in the producer's buffer. One thread at a time. */
    void send(long records) {
        for (long end = sent + records; sent < end; sent++) {
            long offset = sent;
            byte[] value = Arrays.copyOfRange(NOISE, shiftOf(offset), shiftOf(offset) + VALUE_BYTES);
            ByteBuffer.wrap(value).putLong(offset);
            producer.send(LogRecord.of(value), (result, error) -> {
                if (error != null || result.offset() != offset) {
                    failure.compareAndSet("", "record " + offset + ": " + (error == null ? result : error));
                }
                acknowledged.incrementAndGet();
            });
        }
    }

    /** Waits until each record is acknowledged at the offset of its number. */
    void flush() {
        producer.flush();
        assertEquals("", failure.get());
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /** Fails unless this is the record that a reader expects next. */
    static void check(long expectedOffset, long offset, byte[] value) {
        assertEquals(expectedOffset, offset, "the next offset");
        assertEquals(offset, ByteBuffer.wrap(value).getLong(), "the number in the value");
        int shift = shiftOf(offset);
        assertTrue(
                Arrays.equals(value, Long.BYTES, value.length, NOISE, shift + Long.BYTES, shift + VALUE_BYTES),
                () -> "the value at " + offset + " has changed");
    }

    @Override
    public void close() {
        producer.close(Duration.ofSeconds(1));
    }
}
