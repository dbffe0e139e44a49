/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.Breaks;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The end of a transaction without its decision")
class CausesTest {
    private static ArchivedEnd end(long groupId, long term, long index) {
        return ArchivedEnd.newBuilder()
                .setGroupId(groupId)
                .setTerm(term)
                .setIndex(index)
                .build();
    }

    @ParameterizedTest(name = "after entry {0}, with {1} breaks: {2}")
    @CsvSource({"10,0,true", "9,0,false", "10,1,false"})
    @DisplayName("counts as late only if no earlier receipt covers it, and its coordinator has had no break since:")
    void lateEnd(long indexBefore, long breaks, boolean isLate) {
        Map<Long, ArchivedEnd> earlier = Map.of(1L, end(1, 3, 10), 2L, end(2, 3, 50));

        Causes.LateEnd end = new Causes.LateEnd(end(1, 3, indexBefore), end(2, 4 + breaks * Breaks.JUMP, 60));

        assertEquals(isLate, end.isAfterTime(earlier));
    }
}
