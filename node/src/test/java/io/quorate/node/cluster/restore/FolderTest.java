/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.cluster.archive.Receipt;
import io.quorate.node.testing.MemoryBucket;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A life in the archive")
class FolderTest {

    private static Folder life(long generation, long fromMillis, long untilMillis) {
        return new Folder(
                new MemoryBucket("memory://first"),
                generation,
                List.of(new Receipt(1, 1, fromMillis)),
                ArchiveReceipt.newBuilder()
                        .setUntilMs(untilMillis)
                        .addEnds(ArchivedEnd.newBuilder().setTerm(generation))
                        .build());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "restored,                         134000000, 300, 400, true",
        "restored beside its source,       134000000, 190, 400, true",
        "on older disks,                   130000600, 300, 400, true",
        "founded anew,                     2,         300, 400, false",
        "a trial that has ended earlier,   134000000, 120, 130, false",
        "a source that outlives its trial, 130000000, 50,  400, false"
    })
    @DisplayName("takes the place of another only if it has begun with a break, and has gone on for longer:")
    void succeeds(String how, long generation, long fromMillis, long untilMillis, boolean succeeds) {
        assertEquals(succeeds, life(generation, fromMillis, untilMillis).succeeds(life(132_000_000, 100, 200)), how);
    }
}
