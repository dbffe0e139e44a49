/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * A position in each partition of a topic, as text that any node takes. The text is base64url of:
 *
 * <pre>
 *  varint   version      1
 *  varint   groupId      of partition 0; it tells the topic from others with the same name
 *  varint   partitions
 *  varint   offset + 1   for each partition; 0: no position
 *  fixed32  CRC-32C      of all before; a wrong character must not skip records
 * </pre>
 */
public final class TopicCursor {
    private static final int VERSION = 1;
    private static final long NONE = -1;
    private static final int MAX_CHARS = 16 << 10;
    private static final int MAX_VARINT_BYTES = 10;
    private static final long BEHIND_RETRY_MILLIS = 100;

    private final long groupId;
    private long[] offsets;

    private TopicCursor(long groupId, long[] offsets) {
        this.groupId = groupId;
        this.offsets = offsets;
    }

    /**
     * Returns the positions that the text has for this topic. A partition that is newer than the text has position 0.
     *
     * @param text empty for a cursor without positions
     * @param groupId that of the topic's partition 0
     */
    public static TopicCursor parse(String text, String topic, long groupId, int partitions)
            throws InvalidRequestException {
        if (text.isEmpty()) {
            long[] none = new long[partitions];
            Arrays.fill(none, NONE);
            return new TopicCursor(groupId, none);
        }
        TopicCursor cursor = decode(text);
        if (cursor.groupId != groupId) {
            throw new InvalidRequestException(Refusal.of(
                            Reason.TOPIC_RECREATED,
                            "the cursor is from another topic, or \"" + topic
                                    + "\" was deleted and created again; start without a cursor")
                    .with("topic", topic));
        }
        if (cursor.partitions() > partitions) {
            throw new InvalidRequestException(Refusal.of(
                            Reason.NO_LEADER,
                            "the cursor has " + cursor.partitions() + " partitions, and this node knows only "
                                    + partitions + " so far")
                    .retryAfter(BEHIND_RETRY_MILLIS));
        }
        cursor.growTo(partitions);
        return cursor;
    }

    private static TopicCursor decode(String text) throws InvalidRequestException {
        try {
            byte[] bytes = text.length() > MAX_CHARS
                    ? new byte[0]
                    : Base64.getUrlDecoder().decode(text);
            int size = bytes.length - Integer.BYTES;
            if (size > 0 && ByteBuffer.wrap(bytes).getInt(size) == checksum(bytes, size)) {
                CodedInputStream in = CodedInputStream.newInstance(bytes, 0, size);
                int version = in.readUInt32();
                long groupId = in.readUInt64();
                int partitions = in.readUInt32();
                if (version == VERSION && partitions > 0 && partitions <= size) {
                    long[] offsets = new long[partitions];
                    for (int partition = 0; partition < partitions; partition++) {
                        offsets[partition] = in.readUInt64() - 1;
                    }
                    if (in.isAtEnd() && Arrays.stream(offsets).allMatch(offset -> offset >= NONE)) {
                        return new TopicCursor(groupId, offsets);
                    }
                }
            }
            throw damaged();
        } catch (IllegalArgumentException | IOException malformed) {
            throw damaged();
        }
    }

    private static InvalidRequestException damaged() {
        return new InvalidRequestException(
                "cursor", "is damaged or incomplete; pass on the whole cursor of an earlier answer, unchanged");
    }

    private static int checksum(byte[] bytes, int size) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, size);
        return (int) checksum.getValue();
    }

    public int partitions() {
        return offsets.length;
    }

    /** Adds new partitions at position 0, because all their records are newer than this cursor. */
    public void growTo(int partitions) {
        offsets = Arrays.copyOf(offsets, Math.max(offsets.length, partitions));
    }

    public OptionalLong position(int partition) {
        return offsets[partition] == NONE ? OptionalLong.empty() : OptionalLong.of(offsets[partition]);
    }

    public void set(int partition, long offset) {
        offsets[partition] = offset;
    }

    public TopicCursor copy() {
        return new TopicCursor(groupId, offsets.clone());
    }

    public String toText() {
        byte[] bytes = new byte[(offsets.length + 4) * MAX_VARINT_BYTES];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeUInt32NoTag(VERSION);
            out.writeUInt64NoTag(groupId);
            out.writeUInt32NoTag(offsets.length);
            for (long offset : offsets) {
                out.writeUInt64NoTag(offset + 1);
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException("the array has room for the longest numbers", impossible);
        }
        int size = out.getTotalBytesWritten();
        ByteBuffer.wrap(bytes).putInt(size, checksum(bytes, size));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(bytes, size + Integer.BYTES));
    }
}
