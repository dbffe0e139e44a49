/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.LogRecord;
import io.quorate.client.consumer.ConsumedRecord;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One unfinished record of a {@link Window}. Polling thread only, except {@link #record}. */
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

    /** How often the handler was called. */
    int attempts;

    /** When the last attempt, or the wait for an acknowledgement, began. */
    long startNanos;

    /** When the backoff ends. */
    long dueNanos;

    Task(Window window, ConsumedRecord record, @Nullable ByteBuffer key) {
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
        this.bytes = size;
    }

    long offset() {
        return record.offset();
    }

    @Override
    public String toString() {
        return "record " + record.offset() + " of " + record.partition();
    }
}
