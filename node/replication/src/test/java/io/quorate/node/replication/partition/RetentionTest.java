/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.SegmentInfo;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Six segments of ten entries with one record each: indexes 1 to 60, offsets 0 to 59. The last one is active. */
@DisplayName("Retention")
class RetentionTest {
    private static List<SegmentInfo> segments() {
        List<SegmentInfo> segments = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            segments.add(new SegmentInfo(10L * i + 1, 10L * i + 10, 10L * i, 10L * i + 10, 1000, i, i < 5, 0));
        }
        return segments;
    }

    private static final long HOUR = 3_600_000;
    private static final long NOW = 1_800_000_000_000L;

    private static List<SegmentInfo> withAges(String hours) {
        List<SegmentInfo> segments = new ArrayList<>();
        String[] each = hours.split(" ");
        long offset = 0;
        for (int i = 0; i < each.length; i++) {
            long newest = each[i].matches("none|lost") ? 0 : NOW - Long.parseLong(each[i]) * HOUR;
            long next = offset + (each[i].equals("none") ? 0 : 10);
            segments.add(
                    new SegmentInfo(10L * i + 1, 10L * i + 10, offset, next, 1000, newest, i < each.length - 1, 0));
            offset = next;
        }
        return segments;
    }

    @ParameterizedTest(name = "newest records {0} hours ago: kept from offset {1}")
    @CsvSource({
        "9 7 5 3 1,            20",
        "9 7 3 5 1,            20",
        // a segment with a timestamp from the future is as old as the next segment
        "9 -8760 7 3 1,        30",
        "9 -8760 3 2 1,        10",
        "9 -8760 -8760 7 1,    40",
        "9 7 -8760,            20",
        // entries that Raft adds itself have no timestamp, so they date no other segment
        "9 none 7 3 1,         20",
        "9 -8760 none 3 1,     10",
        // the empty records that replace a whole segment have none either, and are as old as the next segment
        "lost 3 1,             0",
        "lost 7 1,             20"
    })
    @DisplayName("of six hours deletes the segments that are older")
    void byAge(String hours, long expected) {
        assertEquals(expected, new Retention(6 * HOUR, 0).lowWatermark(withAges(hours), 1_000, 0, NOW));
    }

    @Test
    @DisplayName("asks for an entry with the time if the last records have none")
    void undatedEnd() {
        assertTrue(new Retention(6 * HOUR, 0).lacksTime(withAges("9 lost none"), NOW));
        assertFalse(new Retention(6 * HOUR, 0).lacksTime(withAges("lost 1 none"), NOW));
    }

    @Test
    @DisplayName("deletes nothing by age while the cluster's time is unknown")
    void unknownTime() {
        assertEquals(0, new Retention(6 * HOUR, 0).lowWatermark(withAges("9000 8000 7000"), 1_000, 0, 0));
    }

    @ParameterizedTest(name = "low-water mark {0}, applied {1}, replicated up to {2}: kept from {3}")
    @CsvSource({
        // whole segments below the low-water mark are deleted, but never the active one
        "  0, 60, 60,  0",
        "  9, 60, 60,  0",
        " 10, 60, 60, 11",
        " 59, 60, 60, 51",
        " 60, 60, 60, 51",
        // entries that are not applied here are kept
        " 60, 29, 60, 21",
        // a replica that lags holds back at most two segments
        " 60, 60, 49, 41",
        " 60, 60, 39, 31",
        " 60, 60, 12, 31",
        " 60, 60,  0, 31",
        " 20, 60, 12, 11",
        " 20, 60,  0,  0"
    })
    void keepsFrom(long lowWatermark, long applied, long replicated, long expected) {
        assertEquals(expected, Retention.keepFromIndex(segments(), applied, replicated, lowWatermark));
    }
}
