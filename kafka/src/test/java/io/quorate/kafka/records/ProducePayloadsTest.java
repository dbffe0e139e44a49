/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A batch of a Produce request")
class ProducePayloadsTest {
    private static final int SIZE = 4_000;
    private static final int AT = 50;

    /** Writes a batch as a Kafka client does, with a base offset and a leader epoch. */
    private static ByteBuffer batchIn(byte[] frame) {
        ByteBuffer batch = ByteBuffer.wrap(frame).slice(AT, SIZE);
        batch.putLong(0, -1).putInt(8, SIZE - 12).putInt(12, -1).put(16, (byte) 2);
        batch.putLong(43, -1).putInt(57, 1);
        CRC32C crc = new CRC32C();
        crc.update(batch.duplicate().position(21));
        return batch.putInt(17, (int) crc.getValue());
    }

    private static void assertValid(Payload batch) throws InvalidBatchException {
        assertEquals(
                SIZE,
                BatchHeader.verify(batch.array(), batch.arrayOffset(), batch.size())
                        .sizeBytes());
    }

    @Test
    @DisplayName("that nearly fills its frame is not copied")
    void shared() throws InvalidBatchException {
        byte[] frame = new byte[SIZE + 100];

        Payload batch = ProducePayloads.take(batchIn(frame));

        assertSame(frame, batch.array());
        assertValid(batch);
    }

    @Test
    @DisplayName("in a much larger frame does not keep that frame alive")
    void copied() throws InvalidBatchException {
        Payload batch = ProducePayloads.take(batchIn(new byte[2 * SIZE]));

        assertEquals(SIZE, batch.array().length);
        assertValid(batch);
    }
}
