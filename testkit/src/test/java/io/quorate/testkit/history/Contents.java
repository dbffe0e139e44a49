/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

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
        return Arrays.equals(logged.key().orElseThrow(), key.orElseThrow())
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
