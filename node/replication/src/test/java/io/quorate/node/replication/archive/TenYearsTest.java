/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Generates the rows of the packs, and joins them as a leader does. {@code JoinedPacksTest} has the real objects. */
@DisplayName("The archive of a partition, over ten years,")
@Tag("tables")
class TenYearsTest {
    private static final long PACK_BYTES = 128 << 20;
    private static final ArchiveSetup.Joins JOINS = ArchiveSetup.Joins.DEFAULT;
    /** S3 takes 10,000 parts, and each has 5 MiB. */
    private static final long LARGEST_UPLOAD_BYTES = 10_000L * (5 << 20);

    private static final long YEAR = TimeUnit.DAYS.toMillis(365);
    private static final long WEEK = TimeUnit.DAYS.toMillis(7);

    private final List<Pack> packs = new ArrayList<>();
    private final Random random = new Random(1);
    private JoinRule rule = JoinRule.of(JOINS, TopicSettings.DEFAULT, PACK_BYTES);
    private long millis;
    private long segments;
    private long dataBytes;
    private long copiedBytes;
    private long copiedPacks;

    /** An election ends each join of more bytes. */
    private long longestJoinBytes = Long.MAX_VALUE;

    /** Those of all manifests that were written. */
    private long manifestRows;

    /** Each segment has one offset and one index. */
    private static Pack row(long from, long to, long bytes, long fromMillis, long toMillis) {
        StepName step = new StepName(1, from, to);
        return new Pack(
                step,
                0,
                from,
                to,
                bytes,
                1,
                true,
                to - from,
                0,
                0,
                0,
                0,
                Pack.NO_OFFSET,
                Pack.NO_OFFSET,
                fromMillis,
                toMillis,
                toMillis,
                Optional.of(new Location(1, step, from + 1, to)));
    }

    private void seal(long bytes, long segmentMillis) {
        packs.add(row(segments, segments + 1, bytes, millis, millis + segmentMillis - 1));
        segments++;
        manifestRows += packs.size();
        millis += segmentMillis;
        dataBytes += bytes;
    }

    /** @param newest how many packs the rule sees; all of them after each segment would take minutes */
    private void join(int newest) {
        List<Pack> seen = packs.subList(Math.max(0, packs.size() - newest), packs.size());
        for (List<Pack> parts = rule.choose(packs.size() - seen.size(), seen, any -> true);
                !parts.isEmpty();
                parts = rule.choose(packs.size() - seen.size(), seen, any -> true)) {
            Pack first = parts.get(0);
            Pack last = parts.get(parts.size() - 1);
            long bytes = parts.stream().mapToLong(Pack::batchBytes).sum();
            if (bytes > longestJoinBytes) {
                return;
            }
            assertTrue((packs.size() > JOINS.largeFromPacks() || (parts.size() <= 64 && bytes <= PACK_BYTES / 2))
                    && bytes < LARGEST_UPLOAD_BYTES
                    && last.maxAppendMillis() - first.minAppendMillis() <= WEEK);
            copiedBytes += bytes;
            copiedPacks += parts.size();
            manifestRows += packs.size();
            parts.clear();
            parts.add(
                    row(first.baseOffset(), last.nextOffset(), bytes, first.minAppendMillis(), last.maxAppendMillis()));
        }
    }

    /** The bucket has two objects for each row. {@code TenYearsStartTest} counts what a row costs at a start. */
    private void assertProportional() {
        long rows = 80 + millis / WEEK * 5 / 4 + dataBytes / (PACK_BYTES / 4);
        Manifest manifest = Manifest.NONE.withPacks(packs, segments);
        assertTrue(packs.size() <= rows && manifest.encode().size() <= 200 * rows, packs.size() + " packs");
        assertFalse(manifest.isFull());
        assertEquals(segments, packs.stream().mapToLong(Pack::records).sum());
        assertTrue(copiedBytes <= 4 * dataBytes, copiedBytes + " bytes copied for " + dataBytes);
        assertTrue(copiedPacks <= 1.2 * segments, copiedPacks + " packs read for " + segments);
    }

    @ParameterizedTest(name = "{0} bytes a second, and a segment each {1} minutes")
    @CsvSource({"1, 1440", "2, 213", "10, 10", "3000, 60"})
    @DisplayName("has rows, objects and requests in proportion to its data and weeks:")
    void proportional(long bytesPerSecond, long minutes) {
        for (int year = 1; year <= 10; year++) {
            while (millis < year * YEAR) {
                seal(100 + (long) (random.nextExponential() * bytesPerSecond * 60 * minutes), 60_000 * minutes);
                join(70);
            }
            join(packs.size());
            assertProportional();
        }
        System.out.printf(
                "%d segments of %d bytes: %d packs; %d bytes copied%n", segments, dataBytes, packs.size(), copiedBytes);
    }

    @Test
    @DisplayName("gets room again if it is full of small packs")
    void backlog() {
        while (packs.size() < Manifest.MAX_PACKS) {
            seal(1_000, 600_000);
        }

        join(packs.size());

        assertProportional();
    }

    @Test
    @DisplayName("takes 1 MB/s, copies each byte at most once, and writes manifests in proportion to its data")
    void busy() {
        for (int year = 1; year <= 10; year++) {
            while (millis < year * YEAR) {
                // The rule looks once in four hours, which only adds to the packs.
                for (int i = 0; i < 100; i++) {
                    seal(PACK_BYTES, 134_218);
                }
                assertTrue(packs.size() < Manifest.MAX_PACKS, () -> "full after " + millis / WEEK + " weeks");
                join(500);
            }
            assertEquals(segments, packs.stream().mapToLong(Pack::records).sum());
            assertTrue(copiedBytes <= dataBytes && copiedPacks <= segments);
            assertTrue(176 * manifestRows < 0.03 * dataBytes);
            System.out.printf("year %d: %d bytes in %d packs%n", year, dataBytes, packs.size());
        }
        long copiedBefore = copiedBytes;
        join(packs.size());
        assertEquals(copiedBefore, copiedBytes, "the older packs stay as they are");
    }

    @Test
    @DisplayName("gets room again if it is full of whole segments")
    void busyBacklog() {
        while (packs.size() < Manifest.MAX_PACKS) {
            seal(PACK_BYTES, 134_218);
        }

        join(packs.size());

        assertTrue(packs.size() < 7_000 && copiedBytes < 2 * dataBytes, packs.size() + " packs");
    }

    @Test
    @DisplayName("goes on with shorter joins while no leader lasts for a long one, and finishes them later")
    void elections() {
        longestJoinBytes = 8 * PACK_BYTES;
        while (segments < 2 * Manifest.MAX_PACKS) {
            for (int i = 0; i < 100; i++) {
                seal(PACK_BYTES, 134_218);
            }
            join(Math.max(0, packs.size() - JOINS.largeFromPacks()));
        }
        assertTrue(packs.size() < Manifest.MAX_PACKS / 2, packs.size() + " packs");

        longestJoinBytes = Long.MAX_VALUE;
        join(packs.size() - JOINS.largeFromPacks());

        assertTrue(packs.size() < 7_500 && copiedBytes < 2 * dataBytes, packs.size() + " packs");
    }

    @Test
    @DisplayName("copies nothing of a week at 1 MB/s, and keeps its packs an eighth of a retention")
    void limits() {
        while (millis < WEEK) {
            seal(PACK_BYTES, 134_000);
        }
        join(packs.size());
        assertEquals(0, copiedBytes);

        for (TopicSetting<Long> retention : List.of(TopicSetting.RETENTION_MS, TopicSetting.RETENTION_BYTES)) {
            rule = JoinRule.of(JOINS, TopicSettings.DEFAULT.with(retention, 80_000L), PACK_BYTES);
            packs.clear();
            while (packs.size() < 100) {
                seal(1_000, 1_000);
            }
            join(packs.size());
            assertEquals(10, packs.stream().mapToLong(Pack::records).max().orElseThrow());
        }
    }
}
