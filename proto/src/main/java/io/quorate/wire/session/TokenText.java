/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.session;

import io.quorate.wire.session.SessionToken.Seen;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Writes and reads the text of a {@link SessionToken}: "q1", then these bytes in base64url without padding.
 *
 * <pre>
 *   4 bytes   the cluster
 *   4 varints for each partition, newest first: its group id (after the first: the distance to the one before), its
 *             high-water mark, its low-water mark, its last generation
 *   varint    0
 *   varint    listedFrom
 *   4 bytes   CRC32C of all bytes before, big-endian
 * </pre>
 */
final class TokenText {
    /** A decoded token. */
    record Content(int cluster, long listedFrom, NavigableMap<Long, Seen> partitions) {
        /** Returns the content that covers both. It takes over the map of this one. */
        Content absorb(Content other) {
            if (!match(cluster, other.cluster)) {
                throw new IllegalArgumentException("the tokens are from different clusters; keep one session for each");
            }
            other.partitions.forEach((groupId, seen) -> partitions.merge(groupId, seen, Seen::max));
            return new Content(
                    cluster == 0 ? other.cluster : cluster, Math.max(listedFrom, other.listedFrom), partitions);
        }
    }

    private static final String PREFIX = "q1";
    private static final int MAX_WRITTEN_CHARS = 1_024;

    /** Leaves room for several joined tokens, and fits into the 8 KiB of a request's headers. */
    private static final int MAX_READ_CHARS = 4_096;

    private static final int MAX_BYTES = (MAX_WRITTEN_CHARS - PREFIX.length()) * 3 / 4;
    private static final int MAX_VARINT_BYTES = 9;

    /** The room for one more partition, and for everything that follows the last one. */
    private static final int RESERVE_BYTES = 5 * MAX_VARINT_BYTES + 1 + Integer.BYTES;

    private TokenText() {}

    static boolean match(int cluster, int other) {
        return cluster == 0 || other == 0 || cluster == other;
    }

    static String of(byte[] bytes) {
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    static byte[] encode(Content token) {
        ByteBuffer out =
                ByteBuffer.allocate(Math.min(MAX_BYTES, (token.partitions().size() + 1) * RESERVE_BYTES));
        out.putInt(token.cluster());
        long listedFrom = token.listedFrom();
        long previous = 0;
        for (Map.Entry<Long, Seen> partition :
                token.partitions().descendingMap().entrySet()) {
            long groupId = partition.getKey();
            if (out.remaining() < RESERVE_BYTES) {
                listedFrom = groupId + 1;
                break;
            }
            put(out, previous == 0 ? groupId : previous - groupId);
            put(out, partition.getValue().highWatermark());
            put(out, partition.getValue().lowWatermark());
            put(out, partition.getValue().lastGeneration());
            previous = groupId;
        }
        put(out, 0);
        put(out, listedFrom);
        out.putInt(checksum(out.array(), out.position()));
        return Arrays.copyOf(out.array(), out.position());
    }

    private static void put(ByteBuffer out, long number) {
        long rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    static Content parse(String text) {
        if (text.length() > MAX_READ_CHARS) {
            throw new IllegalArgumentException("the session token has " + text.length() + " characters, the limit is "
                    + MAX_READ_CHARS + "; join fewer tokens, and go on with the one in the response");
        }
        Content all = new Content(0, 0, new TreeMap<>());
        for (String part : text.split("[.]", -1)) {
            if (!part.isEmpty()) {
                all = all.absorb(parseOne(part));
            }
        }
        return all;
    }

    private static Content parseOne(String text) {
        try {
            require(text.startsWith(PREFIX));
            byte[] bytes = Base64.getUrlDecoder().decode(text.substring(PREFIX.length()));
            int length = bytes.length - Integer.BYTES;
            require(length > 0 && ByteBuffer.wrap(bytes).getInt(length) == checksum(bytes, length));
            return decode(bytes);
        } catch (BufferUnderflowException | IllegalArgumentException damaged) {
            // The message does not quote the text, which may be anything.
            throw new IllegalArgumentException(
                    "the session token is damaged or cut off; pass it on unchanged, or start a new session with an"
                            + " empty one",
                    damaged);
        }
    }

    static Content decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - Integer.BYTES);
        int cluster = in.getInt();
        NavigableMap<Long, Seen> partitions = new TreeMap<>();
        long groupId = 0;
        for (long step = number(in); step != 0; step = number(in)) {
            groupId = groupId == 0 ? step : groupId - step;
            long highWatermark = number(in);
            long lowWatermark = number(in);
            require(groupId > 0 && groupId < Long.MAX_VALUE);
            partitions.put(groupId, new Seen(lowWatermark, highWatermark, number(in)));
        }
        long listedFrom = number(in);
        require(!in.hasRemaining());
        return new Content(cluster, listedFrom, partitions);
    }

    /** Reads at most 63 bits, so no number is negative. */
    private static long number(ByteBuffer in) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            require(shift < 7 * MAX_VARINT_BYTES);
            byte next = in.get();
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }

    private static void require(boolean wellFormed) {
        if (!wellFormed) {
            throw new IllegalArgumentException("not a session token");
        }
    }

    static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
