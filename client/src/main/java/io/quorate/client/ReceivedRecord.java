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
 * @param appendTimeMillis the cluster's time when the leader accepted the record, in ms since 1970
 */
public record ReceivedRecord(
        int partition,
        long offset,
        long generation,
        long timestampMillis,
        Optional<byte[]> key,
        byte[] value,
        List<LogRecord.Header> headers,
        boolean hasValue,
        long appendTimeMillis) {
    /** A record with the append time 0. */
    public ReceivedRecord(
            int partition,
            long offset,
            long generation,
            long timestampMillis,
            Optional<byte[]> key,
            byte[] value,
            List<LogRecord.Header> headers,
            boolean hasValue) {
        this(partition, offset, generation, timestampMillis, key, value, headers, hasValue, 0);
    }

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

    /** The value of the last header with this name. */
    public Optional<byte[]> header(String name) {
        return headers.stream()
                .filter(header -> header.name().equals(name))
                .reduce((earlier, later) -> later)
                .map(LogRecord.Header::value);
    }
}
