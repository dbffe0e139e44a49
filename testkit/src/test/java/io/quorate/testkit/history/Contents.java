/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static java.util.Objects.requireNonNull;

import io.quorate.client.LogRecord;
import io.quorate.client.consumer.ConsumedRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Derives the bytes of each record from its place, so that any copy can be compared with the log. */
final class Contents {
    /** A limit for batches that refuses the large records, and no others. */
    static final String SMALL_LIMIT = "2000";

    private static final int LARGE_BYTES = 3_000;

    private Contents() {}

    /** The value begins with the group id, which tells the dead letters of a deleted topic from those of its successor. */
    static LogRecord at(long groupId, long offset) {
        SplittableRandom random = new SplittableRandom(groupId << Integer.SIZE | offset);
        byte[] value = new byte[isLarge(offset) ? LARGE_BYTES : 2 * Long.BYTES];
        random.nextBytes(value);
        ByteBuffer.wrap(value).putLong(groupId);
        return LogRecord.of(new byte[] {(byte) random.nextInt(4)}, value)
                .withHeader("mark", new byte[] {(byte) offset});
    }

    /** As {@link #at}. Only a {@linkplain #isReplaceable replaceable} record shares its key with others. */
    static LogRecord inCompactedTopic(long groupId, long offset) {
        LogRecord record = at(groupId, offset);
        byte[] key = ByteBuffer.allocate(1 + Long.BYTES)
                .put(record.key().orElseThrow())
                .putLong(isReplaceable(offset) ? -1 : offset)
                .array();
        return LogRecord.of(key, requireNonNull(record.value())).withHeader("mark", new byte[] {(byte) offset});
    }

    /** Single records, and runs that are longer than a batch. */
    static boolean isReplaceable(long offset) {
        return offset % 3 == 1 || offset / 16 % 3 == 1;
    }

    /** Such a record fails in every handler that has a policy to give it up. */
    static boolean isPoison(long offset) {
        return offset % 7 == 3;
    }

    /** Every second poisonous record is large, and so are some others. */
    static boolean isLarge(long offset) {
        return offset % 14 == 3 || offset % 14 == 8;
    }

    static long groupIdIn(byte[] value) {
        return ByteBuffer.wrap(value).getLong();
    }

    static boolean areIntact(ConsumedRecord record) {
        return areAt(record.groupId(), record.offset(), record.key(), record.value(), record.headers());
    }

    static boolean areAt(
            long groupId, long offset, Optional<byte[]> key, byte[] value, List<LogRecord.Header> headers) {
        LogRecord logged = at(groupId, offset);
        return logged.key().orElseThrow()[0] == key.orElseThrow()[0]
                && Arrays.equals(logged.value(), value)
                && Arrays.equals(logged.headers().get(0).value(), headers.get(0).value());
    }

    /** Changes the arrays, as a handler does that decrypts in place. */
    static void scramble(ConsumedRecord record) {
        record.key().orElseThrow()[0]++;
        record.value()[Long.BYTES]++;
        record.headers().get(0).value()[0]++;
    }
}
