/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.proof;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The committed records of one partition, on either side of a link. The log may move between any two calls. */
public interface PartitionRecords {
    /** @param timestampMillis as Kafka's consumers see it; 0 if there is none */
    record Entry(
            long offset,
            long timestampMillis,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            List<Header> headers) {
        public static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
            return bytes == null ? null : ByteBuffer.wrap(bytes);
        }
    }

    record Header(String name, @Nullable ByteBuffer value) {}

    /** One read, in the order of the offsets. */
    interface Cursor extends AutoCloseable {
        /**
         * Returns null only when the read has passed all its offsets.
         *
         * @throws OutOfRangeException if the log does not have the next offset
         * @throws IOException if the read fails or stalls
         */
        @Nullable
        Entry next() throws IOException;

        @Override
        void close();
    }

    /** A read has asked for an offset outside the log, mostly because retention has overtaken it. */
    final class OutOfRangeException extends IOException {
        private static final long serialVersionUID = 1L;

        public OutOfRangeException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** The first offset that is kept now. */
    long start() throws IOException;

    /** The end now, or the first offset of the oldest open transaction. */
    long end() throws IOException;

    /** Reads from one offset to just before another. A side has one open cursor at a time. */
    Cursor read(long from, long until) throws IOException;
}
