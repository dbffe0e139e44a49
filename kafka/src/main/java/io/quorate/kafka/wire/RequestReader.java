/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.seam.Clock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;

/**
 * Gives Kafka's codec the bytes of one request, and limits the objects that it makes of them. An element of two bytes
 * becomes an object of fifty, so the length of the frame is no limit. Records stay in the frame.
 */
final class RequestReader extends ByteBufferAccessor {
    /** Enough for a fetch of 30,000 partitions. */
    static final int MAX_FIELDS = 250_000;

    /** The heap for one field, with its share of the object and the list that hold it. */
    private static final int FIELD_BYTES = 48;

    /**
     * The codec puts many arrays into hash tables, where equal or colliding keys take quadratic time: minutes for a frame
     * of 600 KB. Only the clock shows that from outside. The largest ordinary request takes a small part of this time.
     */
    private static final long MAX_MILLIS = 250;

    /** The time counts from the first look at the clock. So small requests are never timed. */
    private static final int FIELDS_PER_LOOK = 1_024;

    /** Handlers and responses put the names of a request into hash tables too, and no clock watches those. */
    static final int MAX_NAMES_PER_HASH = 32;

    private final Clock clock;
    private final int maxFields;

    /** The distinct strings and ids by hash code. Only those after the first look count, so small requests pay nothing. */
    private final Map<Integer, List<Object>> names = new HashMap<>();

    private long firstLookNanos;
    private int fields;
    private long copiedBytes;

    RequestReader(byte[] frame, Clock clock) {
        this(frame, clock, MAX_FIELDS);
    }

    RequestReader(byte[] frame, Clock clock, int maxFields) {
        super(ByteBuffer.wrap(frame));
        this.maxFields = maxFields;
        this.clock = clock;
    }

    /** Fills the message with the next bytes. */
    <M extends Message> M read(M message, short version) {
        try {
            message.read(this, version);
            return message;
        } catch (BadFrameException limit) {
            throw limit;
        } catch (RuntimeException malformed) {
            // The codec's own text would call the limit of elements "bytes remaining".
            throw new BadFrameException("its "
                    + message.getClass().getSimpleName().replace("Data", "")
                    + " is malformed at byte " + buffer().position() + " of " + buffer().limit()
                    + ": a length there exceeds the frame, or an array has more than " + maxFields + " elements");
        }
    }

    /** The heap of all that was read, without the frame. */
    long heapBytes() {
        return (long) fields * FIELD_BYTES + copiedBytes;
    }

    /** The codec compares the length of each array with this, and then takes the memory for all elements. */
    @Override
    public int remaining() {
        return Math.min(super.remaining(), maxFields);
    }

    @Override
    public byte readByte() {
        count();
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }

    @Override
    public byte[] readArray(int length) {
        copiedBytes += length;
        return super.readArray(length);
    }

    @Override
    public String readString(int length) {
        return checkHash(super.readString(length));
    }

    @Override
    public Uuid readUuid() {
        return checkHash(super.readUuid());
    }

    private <T> T checkHash(T name) {
        if (fields > FIELDS_PER_LOOK) {
            List<Object> alike = names.computeIfAbsent(name.hashCode(), hash -> new ArrayList<>(1));
            if (!alike.contains(name)) {
                alike.add(name);
            }
            if (alike.size() > MAX_NAMES_PER_HASH) {
                throw new BadFrameException("its request has more than " + MAX_NAMES_PER_HASH
                        + " names or ids with the same hash code; send several smaller requests");
            }
        }
        return name;
    }

    private void count() {
        if (++fields > maxFields) {
            throw new BadFrameException(
                    "its request has more than " + maxFields + " fields; send several smaller requests");
        }
        if (fields % FIELDS_PER_LOOK == 0) {
            checkTime();
        }
    }

    private void checkTime() {
        long now = clock.nanoTime();
        if (fields == FIELDS_PER_LOOK) {
            firstLookNanos = now;
        } else if (TimeUnit.NANOSECONDS.toMillis(now - firstLookNanos) > MAX_MILLIS) {
            throw new BadFrameException("its request takes more than " + MAX_MILLIS
                    + " ms to read; name nothing twice, and send several smaller requests");
        }
    }
}
