/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.StoredBatch;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The batch that stands for a hole")
class OutgoingBatchesTest {
    @Test
    @DisplayName("is a commit marker at its end, because several clients stop at an empty batch")
    void filler() {
        StoredBatch filler = OutgoingBatches.fillerBefore(150, 7);

        RecordBatch batch = MemoryRecords.readableRecords(filler.payload().asReadOnlyBuffer())
                .firstBatch();

        batch.ensureValid();
        assertEquals(150, filler.nextOffset());
        assertTrue(batch.isControlBatch());
        assertEquals(1, batch.countOrNull());
        assertEquals(
                ControlRecordType.COMMIT,
                ControlRecordType.parse(batch.iterator().next().key()));
    }
}
