/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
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

    @Test
    @DisplayName("counts as verified only if an I/O loop has found it intact")
    void prepared() throws InvalidBatchException {
        List<PartitionProduceData> partitions = Stream.of(
                        batchIn(new byte[2 * SIZE]),
                        batchIn(new byte[2 * SIZE]).put(SIZE - 1, (byte) 1),
                        batchIn(new byte[2 * SIZE]).put(16, (byte) 1))
                .map(batch -> new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch)))
                .toList();
        ProduceRequestData request = new ProduceRequestData();
        request.topicData().add(new TopicProduceData().setPartitionData(partitions));

        ProducePayloads.prepare(request);

        ProducePayloads.Taken intact = ProducePayloads.take(partitions.get(0).records());
        assertTrue(intact.verified());
        assertValid(intact.payload());
        assertFalse(ProducePayloads.take(partitions.get(1).records()).verified());
        assertTrue(ProducePayloads.check(partitions.get(2).records()).isPresent());
    }
}
