/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.ConsumedRecord;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One unfinished record of a {@link Window}. Polling thread only, except while the handler has it. */
final class Task {
    /** Roughly what the objects of a record, or of a header, take besides their bytes. */
    private static final int RECORD_OVERHEAD_BYTES = 400;

    private static final int HEADER_OVERHEAD_BYTES = 100;

    final Window window;
    final ConsumedRecord record;
    final long bytes;
    /** Tasks with the same key are handled in order. Null: in any order. */
    final @Nullable ByteBuffer key;

    /** The next task with this key. */
    @Nullable
    Task next;

    /** Whether an earlier task with this key is not released. */
    boolean behind;

    /** Whether it was started while it was behind. */
    boolean early;

    /** Whether the next task with this key need not wait for this one. */
    boolean released;

    /** Whether a task of another key may still have to be applied before it, as of its last start. */
    boolean overtakes;

    boolean inHandler;

    /** How many records its window has taken before it. Offsets cannot tell that, since they may have holes. */
    long number;

    /** How often the handler was called. */
    int attempts;

    /** When the last attempt, or the wait for an acknowledgement, began. */
    long startNanos;

    /** When the backoff ends. */
    long dueNanos;

    private final boolean restores;
    /** A copy of the record that the application never gets; null before the first attempt. */
    private @Nullable ConsumedRecord logged;

    /** @param restores whether the record's bytes may be needed again after the handler has had its arrays */
    Task(Window window, ConsumedRecord record, @Nullable ByteBuffer key, boolean restores) {
        this.restores = restores;
        this.window = window;
        this.record = record;
        this.key = key;
        // The key is held twice.
        long size = RECORD_OVERHEAD_BYTES
                + record.value().length
                + 2L * record.key().map(held -> held.length).orElse(0);
        for (LogRecord.Header header : record.headers()) {
            size += HEADER_OVERHEAD_BYTES + header.name().length() + header.value().length;
        }
        this.bytes = restores ? 2 * size : size;
    }

    /** The record with the bytes of the log. */
    ConsumedRecord logged() {
        return logged == null ? record : logged;
    }

    /**
     * Undoes the handler's changes to the arrays. The application gets the same object each time, since it may count
     * attempts in a map, and records are equal only if they share their arrays.
     */
    ConsumedRecord restored() {
        if (logged != null) {
            copyBytes(logged, record);
        } else if (restores) {
            logged = copyOf(record);
        }
        return record;
    }

    private static void copyBytes(ConsumedRecord from, ConsumedRecord to) {
        from.key().ifPresent(key -> copyBytes(key, to.key().orElseThrow()));
        copyBytes(from.value(), to.value());
        for (int i = 0; i < from.headers().size(); i++) {
            copyBytes(from.headers().get(i).value(), to.headers().get(i).value());
        }
    }

    private static void copyBytes(byte[] from, byte[] to) {
        System.arraycopy(from, 0, to, 0, from.length);
    }

    private static ConsumedRecord copyOf(ConsumedRecord record) {
        ReceivedRecord received = record.received();
        return new ConsumedRecord(
                record.partition(),
                record.groupId(),
                record.fencingToken(),
                record.appendTimeMillis(),
                new ReceivedRecord(
                        received.partition(),
                        received.offset(),
                        received.generation(),
                        received.timestampMillis(),
                        received.key().map(byte[]::clone),
                        received.value().clone(),
                        received.headers().stream()
                                .map(header -> header.hasValue()
                                        ? new LogRecord.Header(
                                                header.name(), header.value().clone())
                                        : header)
                                .toList(),
                        received.hasValue(),
                        received.appendTimeMillis()),
                record.origin());
    }

    long offset() {
        return record.offset();
    }

    @Override
    public String toString() {
        return "record " + record.offset() + " of " + record.partition();
    }
}
