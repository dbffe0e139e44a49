/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.zip.CRC32C;

/** The CRC32C of a batch. In both versions it covers all bytes that follow it. */
final class BatchChecksum {
    private BatchChecksum() {}

    static void write(ByteBuffer batch, int at) {
        batch.putInt(at, compute(batch, at));
    }

    static void verify(ByteBuffer batch, int at) throws InvalidBatchException {
        int stored = batch.getInt(at);
        int computed = compute(batch, at);
        if (stored != computed) {
            throw new InvalidBatchException(
                    String.format(Locale.ROOT, "batch has checksum %08x, but its bytes have %08x", stored, computed));
        }
    }

    private static int compute(ByteBuffer batch, int at) {
        CRC32C crc = new CRC32C();
        crc.update(batch.duplicate().position(at + Integer.BYTES));
        return (int) crc.getValue();
    }
}
