/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.internal.net.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("An accumulator")
class AccumulatorTest {
    private static final int BATCH_BYTES = 256 << 10;
    private static final int ROOM = 4 << 20;

    private final ClientLoop loop = new ClientLoop();
    private final BufferBudget budget = new BufferBudget(ROOM);
    private final Accumulator accumulator = new Accumulator(
            loop, BATCH_BYTES, new BatchLimit(1 << 20), new BatchFormat(Compression.NONE, Runnable::run), budget);

    @AfterEach
    void close() {
        loop.shutdown();
    }

    private PendingBatch batchOf(int valueBytes) {
        assertTrue(budget.tryAcquire(valueBytes));
        accumulator.append(1, 5, null, new byte[valueBytes], List.of(), (result, error) -> {}, valueBytes);
        return accumulator.pollAny();
    }

    @Test
    @DisplayName("stays within the memory limit, also with many nearly empty buffers")
    void buffers() {
        PendingBatch large = batchOf(BATCH_BYTES);
        budget.release(large.reservedBytes());

        // Each small batch gets the buffer of a large one, since the batch before it was large.
        List<PendingBatch> small = new ArrayList<>();
        long buffers = 0;
        for (int i = 0; i < 100; i++) {
            large = batchOf(BATCH_BYTES / 2);
            budget.release(large.reservedBytes());
            small.add(batchOf(10));
            buffers += small.get(i).capacityBytes();
        }

        assertTrue(buffers <= ROOM, buffers + " bytes");
        small.forEach(batch -> budget.release(batch.reservedBytes()));
        assertEquals(0, budget.used());
    }
}
