/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.Breaks;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.testing.MemoryBucket;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The receipt before a break")
class UnledGroupsTest {
    private final BucketShelf shelf = Receipt.shelfOf(new MemoryBucket("memory://first"), 1);

    @Test
    @DisplayName("is not lost if it lies before the kept ones, because a clock that was behind wrote the next")
    void beforeKeptOnes() {
        Receipt first = put(1, 20_000, 0, 1);
        Receipt behind = put(2, 10_000, first.untilMillis(), 1);
        Receipt afterBreak = put(3, 30_000, first.untilMillis(), 1 + Breaks.JUMP);

        assertEquals(List.of(), UnledGroups.lostReceipts(shelf, List.of(first, behind, afterBreak), 0));
        assertEquals(List.of(first.untilMillis()), UnledGroups.lostReceipts(shelf, List.of(behind, afterBreak), 0));
    }

    private Receipt put(long number, long untilMillis, long previousMillis, long generation) {
        Receipt receipt = new Receipt(number, 0, untilMillis);
        receipt.put(
                shelf,
                ArchiveReceipt.newBuilder()
                        .setUntilMs(untilMillis)
                        .setPreviousUntilMs(previousMillis)
                        .addEnds(ArchivedEnd.newBuilder()
                                .setGroupId(1)
                                .setIndex(number)
                                .setTerm(generation))
                        .build());
        return receipt;
    }
}
