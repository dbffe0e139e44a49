/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;

/** The output of a codec: an array that grows up to a limit. The limit is checked before memory is taken. */
final class BoundedBytes extends OutputStream {
    private final int expectedBytes;
    private final int limitBytes;
    private byte[] array = {};
    private int size;

    /** @param expectedBytes the first size of the array, unless the codec knows the exact size */
    BoundedBytes(long expectedBytes, int limitBytes) {
        this.expectedBytes = (int) Math.min(expectedBytes, limitBytes);
        this.limitBytes = limitBytes;
    }

    /** The array changes when it grows. */
    byte[] array() {
        return array;
    }

    /** Returns an array that starts with the bytes, and has at most twice their size. */
    byte[] trimmed() {
        return room() > size ? Arrays.copyOf(array, size) : array;
    }

    int size() {
        return size;
    }

    /** The bytes that fit after {@link #size} before the array must grow. */
    int room() {
        return array.length - size;
    }

    /** Makes room for this many more bytes. A negative number counts as unsigned. */
    void reserve(long bytes) throws IOException {
        if (bytes < 0 || bytes > limitBytes - size) {
            throw new IOException("they have more than the " + limitBytes
                    + " bytes that are allowed after decompression; the producer must send smaller batches");
        }
        if (bytes > room()) {
            long wanted = Math.max(size + bytes, 2L * array.length);
            // An array above half of the limit never grows again, so old and new array are at most 1.5 limits.
            array = Arrays.copyOf(array, wanted > limitBytes / 2 ? limitBytes : (int) wanted);
        }
    }

    /** Makes more room for an output of unknown size. */
    void grow() throws IOException {
        reserve(Math.max(room() + 1, expectedBytes - size));
    }

    /** Counts bytes that a library has written into the room. */
    void advance(int bytes) {
        size += bytes;
    }

    /** Adds all that is left of the stream. */
    void addAll(InputStream in) throws IOException {
        // One byte is read ahead, so that a stream that just fills the array does not make it grow.
        for (int next = in.read(); next >= 0; next = in.read()) {
            grow();
            write(next);
            advance(in.readNBytes(array, size, room()));
            if (room() > 0) {
                return;
            }
        }
    }

    @Override
    public void write(int value) throws IOException {
        reserve(1);
        array[size++] = (byte) value;
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
        reserve(length);
        System.arraycopy(source, offset, array, size, length);
        size += length;
    }
}
