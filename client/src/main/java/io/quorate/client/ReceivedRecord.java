/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * A record that was read. Two records are equal only if they share the same arrays; the contents are not compared.
 *
 * @param generation      in which it was appended
 * @param timestampMillis the time that the producer gave it, in ms since 1970; 0 if it gave none
 * @param hasValue        false for a record without a value (a tombstone); {@code value} is empty then
 */
public record ReceivedRecord(
        int partition,
        long offset,
        long generation,
        long timestampMillis,
        Optional<byte[]> key,
        byte[] value,
        List<LogRecord.Header> headers,
        boolean hasValue) {
    /** A record with a value. */
    public ReceivedRecord(
            int partition,
            long offset,
            long generation,
            long timestampMillis,
            Optional<byte[]> key,
            byte[] value,
            List<LogRecord.Header> headers) {
        this(partition, offset, generation, timestampMillis, key, value, headers, true);
    }
}
