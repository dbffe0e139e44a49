/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.testing.MemoryBucket;
import io.quorate.raft.log.EntryId;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The manifest of a busy group")
class ArchiveManifestTest {
    private final ArchiveSetup setup = new ArchiveSetup(
            new MemoryBucket("memory://b"), Runnable::run, Runnable::run, 50_000, 60_000, ArchiveSetup.Checks.DEFAULT);

    @Test
    @DisplayName("keeps the ancestor by which a deletion may have run, however close its neighbours are")
    void keepsNewestExpired() {
        ArchiveManifest manifest = ArchiveManifest.NONE;
        for (long nowMillis = 100; nowMillis <= 300; nowMillis += 100) {
            manifest = ArchiveManifest.NONE.after(manifest, nowMillis, false, 0, setup);
        }

        manifest = ArchiveManifest.NONE.after(manifest, 200_000, false, 250, setup);

        assertEquals(200, manifest.startFor(250).orElseThrow().madeMillis());
    }

    @ParameterizedTest(name = "made at {0} before it, and at {1} after it")
    @CsvSource({"2500,3000", "1900,1800"})
    @DisplayName("begins the checks at the end of its gap, even if the clocks of its leaders differ:")
    void startsAfterGap(long beforeMillis, long afterMillis) {
        ArchiveManifest before = inGeneration(1).after(ArchiveManifest.NONE, beforeMillis, false, 0, setup);
        ArchiveManifest endOfGap = inGeneration(2).after(before, 2_000, true, 0, setup);

        ArchiveManifest newest = inGeneration(3).after(endOfGap, afterMillis, false, 0, setup);

        assertEquals(endOfGap.name(), newest.startFor(0).orElseThrow().name());
    }

    @Test
    @DisplayName("lets its ancestors expire again after one that a wrong clock has dated a year ahead")
    void expiresAfterWrongClock() {
        ArchiveManifest manifest = ArchiveManifest.NONE.after(ArchiveManifest.NONE, 1_000, false, 0, setup);
        manifest = ArchiveManifest.NONE.after(manifest, 365 * 24 * 3_600_000L, false, 0, setup);

        for (long nowMillis = 3_000; nowMillis <= 300_000; nowMillis += 1_000) {
            manifest = ArchiveManifest.NONE.after(manifest, nowMillis, false, nowMillis - 60_000, setup);
        }

        assertEquals(239_000, manifest.startFor(240_000).orElseThrow().madeMillis());
    }

    @ParameterizedTest(name = "step {0}: {1}")
    @CsvSource({"88,false", "1000000,true"})
    @DisplayName("with a snapshot at index 1 spares earlier times the first entry only if a restore has written it:")
    void startsAtFirstEntry(long stepNumber, boolean startsAtManifest) {
        StepName step = new StepName(1, stepNumber, 1);
        ArchiveManifest first = ArchiveManifest.NONE
                .withBase(Manifest.NONE.successor(step, new EntryId(1, 1)))
                .withSnapshot(new Location(1, step, 0, 1), 0)
                .after(ArchiveManifest.NONE, 2_000, false, 0, setup);

        assertEquals(startsAtManifest, first.startFor(1_000).isPresent());
    }

    private static ArchiveManifest inGeneration(long generation) {
        return ArchiveManifest.NONE.withBase(
                Manifest.NONE.successor(new StepName(generation, 1, 1), Manifest.NONE.lastEntry()));
    }

    @ParameterizedTest(name = "after {0} s")
    @ValueSource(ints = {60, 200, 300, 1_000})
    @DisplayName("has a bounded list of ancestors, in which one expires however late that happens")
    void expires(int lagSeconds) {
        ArchiveManifest manifest = ArchiveManifest.NONE;
        long expiredBefore = 0;
        for (long nowMillis = 1_000; nowMillis < 5_000_000; nowMillis += 1_000) {
            expiredBefore = nowMillis - 1_000L * lagSeconds;
            manifest = ArchiveManifest.NONE.after(manifest, nowMillis, false, expiredBefore, setup);
            assertTrue(manifest.ancestors().size() <= 128);
        }

        long oldestMillis = manifest.ancestors().get(0).madeMillis();
        assertTrue(oldestMillis < expiredBefore, "a deletion can begin there");
        assertTrue(oldestMillis > expiredBefore - 1_000L * lagSeconds, "it leaves little behind");
    }
}
