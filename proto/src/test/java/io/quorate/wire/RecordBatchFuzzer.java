/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;

/** A fuzz target that parses each input twice: unchanged, and with a corrected checksum. */
public final class RecordBatchFuzzer {

    private RecordBatchFuzzer() {}

    /** The entry point for the fuzzer. */
    public static void fuzzerTestOneInput(byte[] input) {
        read(input);
        if (input.length >= BatchHeader.BYTES) {
            read(seal(input.clone()));
        }
    }

    private static byte[] seal(byte[] batch) {
        BatchChecksum.write(ByteBuffer.wrap(batch), batch[4] == BatchHeader.VERSION_2 ? 17 : 8);
        return batch;
    }

    private static void read(byte[] batch) {
        try {
            RecordBatch found = RecordBatch.of(batch, 0, batch.length);
            RecordCursor cursor = found.cursor();
            int records = 0;
            while (cursor.next()) {
                records++;
                cursor.key();
                cursor.value();
                cursor.headers();
            }
            if (records != found.header().recordCount()) {
                throw new AssertionError(records + " records, not what the header says");
            }
            Version1Pieces pieces = new Version1Pieces(found, 0, 1 << 10);
            for (Version1Pieces.Piece piece = pieces.next(); piece != null; piece = pieces.next()) {
                records -= piece.recordCount();
            }
            if (records != 0) {
                throw new AssertionError(records + " records are missing in version 1");
            }
        } catch (InvalidBatchException refused) {
            return;
        }
    }
}
