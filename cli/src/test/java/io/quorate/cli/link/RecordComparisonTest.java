/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.link.ReversalStatus.Range;
import io.quorate.node.links.proof.PartitionRecords;
import io.quorate.node.links.proof.PartitionRecords.Entry;
import io.quorate.node.links.proof.PartitionRecords.Header;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("The comparison of two logs that move while they are read")
class RecordComparisonTest {
    private static final int SEEDS = 1_500;
    private static final ByteBuffer PLANTED = bytes("planted");

    enum Fault {
        TIMESTAMP,
        KEY,
        VALUE,
        NULL_FOR_EMPTY,
        HEADER_VALUE,
        HEADER_ORDER,
        MISSING,
        EXTRA,
        SHIFTED,
        MISSED_TOMBSTONE,
        MISSED_EXPIRED_TOMBSTONE,
        SOURCE_IS_SHORTER,
        WRITTEN_AFTER_PROMOTION,
        COPY_BEGINS_LATER
    }

    @Test
    @DisplayName("finds no difference in a true copy, and compares each record that stays")
    void equal() throws IOException {
        for (int seed = 0; seed < 10 * SEEDS; seed++) {
            Trial trial = new Trial(seed, null);

            assertEquals(Map.of(), trial.compare(), "seed " + seed);
            Set<Long> kept =
                    new TreeSet<>(trial.source.records.headMap(trial.until).keySet());
            kept.retainAll(trial.copy.records.keySet());
            assertTrue(trial.compared.containsAll(kept), "seed " + seed);
        }
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("names the offset of a planted difference, and no other")
    void planted(Fault fault) throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            Trial trial = new Trial(seed, fault);

            Map<Long, String> found = trial.compare();

            assertEquals(trial.expected, found.keySet(), "seed " + seed + ": " + found);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MISSING", "EXTRA", "VALUE"})
    @DisplayName("passes a record of one side where a reversal has kept it, and no other difference")
    void kept(Fault fault) throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            Trial inside = new Trial(seed, fault);
            long at = inside.expected.iterator().next();
            inside.kept = List.of(new Range(at, at + 1));
            Trial beside = new Trial(seed, fault);
            beside.kept = List.of(new Range(at - 1, at), new Range(at + 1, at + 2));

            assertEquals(
                    fault == Fault.VALUE ? Set.of(at) : Set.of(),
                    inside.compare().keySet(),
                    "seed " + seed);
            assertEquals(Set.of(at), beside.compare().keySet(), "seed " + seed);
        }
    }

    @Test
    @DisplayName("finds a missed tombstone that expires at the source during any read")
    void expiringTombstone() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            Trial trial = new Trial(seed, Fault.MISSED_TOMBSTONE);
            trial.readsUntilExpiry = trial.random.nextInt(100);
            long tombstone = trial.expected.iterator().next();

            Set<Long> found = trial.compare().keySet();

            assertFalse(found.isEmpty(), "seed " + seed);
            assertTrue(Set.of(tombstone - 1, tombstone).containsAll(found), "seed " + seed + ": " + found);
        }
    }

    @Test
    @DisplayName("fails if any read fails, also by an offset that retention does not explain")
    void failedRead() throws IOException {
        int failed = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Trial trial = new Trial(seed, null);
            trial.trimLimit = 0;
            trial.readsLeft = trial.random.nextInt(300);
            try {
                trial.compare();
                assertFalse(trial.hasFailed, "seed " + seed);
            } catch (IOException e) {
                assertTrue(trial.hasFailed, "seed " + seed);
                failed++;
            }
        }
        assertTrue(failed > SEEDS / 4, failed + " failures");
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Two logs, with producers, a link that lags, retention, and a cleaner on each side. */
    private static final class Trial implements RecordComparison.Listener {
        final Random random;
        final Log source = new Log();
        final Log copy = new Log();
        final Set<Long> expected = new TreeSet<>();
        final Set<Long> compared = new TreeSet<>();
        final Map<Long, String> differences = new TreeMap<>();
        final boolean compacted;
        final boolean promoted;
        final int keys;
        /** One in so many steps of the comparison lets the logs move. */
        final int calm;

        List<Range> kept = List.of();
        long until;
        long trimLimit = Long.MAX_VALUE;
        int readsLeft = Integer.MAX_VALUE;
        int readsUntilExpiry = Integer.MAX_VALUE;
        int movesLeft = 60;
        boolean hasFailed;
        boolean sourceIsStill;

        Trial(int seed, @Nullable Fault fault) {
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            compacted = fault == Fault.MISSED_TOMBSTONE
                    || fault == Fault.MISSED_EXPIRED_TOMBSTONE
                    || (fault != Fault.COPY_BEGINS_LATER && random.nextInt(4) > 0);
            promoted = fault == Fault.WRITTEN_AFTER_PROMOTION
                    || (fault != Fault.COPY_BEGINS_LATER && random.nextBoolean());
            keys = 1 + random.nextInt(30);
            calm = 1 + random.nextInt(20);
            grow();
            if (fault != null) {
                trimLimit = source.end;
                plant(fault);
            } else {
                grow();
            }
            until = copy.end;
        }

        private void grow() {
            for (int left = random.nextInt(80); left > 0; left--) {
                produce(source);
                if (random.nextInt(4) == 0) {
                    follow();
                }
                if (random.nextInt(15) == 0) {
                    clean(random.nextBoolean() ? source : copy);
                }
            }
            follow();
        }

        private void plant(Fault fault) {
            long at = source.end;
            List<Header> headers = List.of(new Header("a", bytes("")), new Header("b", null));
            Entry original = new Entry(at, 7, PLANTED, bytes(""), headers);
            source.records.put(at, original);
            source.end += 2;
            follow();
            expected.add(at);
            switch (fault) {
                case TIMESTAMP -> copy.records.put(at, new Entry(at, 8, PLANTED, bytes(""), headers));
                case KEY -> copy.records.put(at, new Entry(at, 7, null, bytes(""), headers));
                case VALUE -> copy.records.put(at, new Entry(at, 7, PLANTED, bytes("x"), headers));
                case NULL_FOR_EMPTY -> copy.records.put(at, new Entry(at, 7, PLANTED, null, headers));
                case HEADER_VALUE ->
                    copy.records.put(
                            at, new Entry(at, 7, PLANTED, bytes(""), List.of(new Header("a", null), headers.get(1))));
                case HEADER_ORDER ->
                    copy.records.put(at, new Entry(at, 7, PLANTED, bytes(""), List.of(headers.get(1), headers.get(0))));
                case MISSING -> copy.records.remove(at);
                case EXTRA -> source.records.remove(at);
                case SHIFTED -> {
                    copy.records.remove(at);
                    copy.records.put(at + 1, new Entry(at + 1, 7, PLANTED, bytes(""), headers));
                    expected.add(at + 1);
                    if (compacted) {
                        expected.remove(at);
                    }
                }
                case MISSED_TOMBSTONE -> {
                    source.records.put(at + 1, new Entry(at + 1, 7, PLANTED, null, List.of()));
                    if (random.nextBoolean()) {
                        source.records.remove(at);
                    }
                    expected.clear();
                    expected.add(at + 1);
                }
                case MISSED_EXPIRED_TOMBSTONE -> source.records.remove(at);
                case SOURCE_IS_SHORTER -> {
                    source.records.remove(at);
                    source.end = at;
                    sourceIsStill = true;
                    return;
                }
                case WRITTEN_AFTER_PROMOTION -> {
                    copy.records.remove(at);
                    copy.end = at;
                    return;
                }
                case COPY_BEGINS_LATER -> {
                    source.trim(at);
                    copy.trim(at + 1);
                }
            }
            grow();
        }

        private void produce(Log log) {
            // An offset without a record is a marker, or was aborted.
            if (random.nextInt(8) > 0) {
                ByteBuffer value = random.nextInt(4) == 0 ? null : bytes("v" + log.end);
                log.records.put(
                        log.end, new Entry(log.end, log.end, bytes("k" + random.nextInt(keys)), value, List.of()));
            }
            log.end++;
        }

        private void follow() {
            copy.records.putAll(source.records.tailMap(copy.end));
            copy.end = source.end;
        }

        /** The source keeps a tombstone until the link has copied it. */
        private void clean(Log log) {
            if (!compacted) {
                return;
            }
            long below = random.nextInt((int) log.end + 1);
            long expiredBelow = Math.min(copy.end, random.nextInt((int) below + 1));
            Map<ByteBuffer, Long> last = new HashMap<>();
            log.records
                    .values()
                    .forEach(record -> last.put(Objects.requireNonNullElse(record.key(), PLANTED), record.offset()));
            log.records
                    .headMap(below)
                    .values()
                    .removeIf(record -> record.key() != null
                            && !PLANTED.equals(record.key())
                            && (last.getOrDefault(record.key(), 0L) > record.offset()
                                    || (record.value() == null && record.offset() < expiredBelow)));
        }

        private void move() {
            if (random.nextInt(calm) > 0 || movesLeft-- <= 0) {
                return;
            }
            switch (random.nextInt(12)) {
                case 0, 1, 2 -> clean(source);
                case 3, 4, 5 -> clean(copy);
                case 6 -> {
                    Log log = promoted && random.nextBoolean() ? copy : source;
                    long start = random.nextBoolean() ? log.start + random.nextInt(12) : log.end;
                    log.trim(Math.min(start, Math.min(trimLimit, log.end)));
                }
                case 7 -> {
                    if (!promoted && !sourceIsStill) {
                        follow();
                        copy.trim(source.start);
                    }
                }
                default -> {
                    if (promoted || !sourceIsStill) {
                        produce(promoted ? copy : source);
                    }
                }
            }
        }

        Map<Long, String> compare() throws IOException {
            int maxSuspects = random.nextBoolean() ? 1 + random.nextInt(4) : 1_000;
            new RecordComparison(source, copy, compacted, kept, maxSuspects, this).compare(copy.start, until, promoted);
            return differences;
        }

        @Override
        public void onDifference(long offset, String what) {
            differences.put(offset, what);
        }

        @Override
        public void onUndecided(long offset, String what) {
            assertTrue(promoted && copy.records.tailMap(until).size() < copy.end - until, what);
            if (expected.contains(offset)) {
                differences.put(offset, what);
            }
        }

        @Override
        public void onNote(String what) {}

        @Override
        public void onCompared(long offset) {
            assertTrue(compared.add(offset), "twice: " + offset);
        }

        private final class Log implements PartitionRecords {
            final NavigableMap<Long, Entry> records = new TreeMap<>();
            long start;
            long end;
            boolean isOpen;

            void trim(long offset) {
                start = Math.max(start, offset);
                records.headMap(start).clear();
            }

            @Override
            public long start() {
                move();
                return start;
            }

            @Override
            public long end() {
                move();
                return end;
            }

            @Override
            public Cursor read(long from, long before) {
                assertFalse(isOpen);
                assertTrue(from < before && before <= end);
                isOpen = true;
                return new Cursor() {
                    private long next = from;

                    @Override
                    public @Nullable Entry next() throws IOException {
                        move();
                        if (readsUntilExpiry-- == 0) {
                            source.records.values().removeIf(record -> PLANTED.equals(record.key()));
                        }
                        if (readsLeft-- <= 0) {
                            hasFailed = true;
                            throw random.nextBoolean()
                                    ? new IOException("stalled")
                                    : new OutOfRangeException("truncated", null);
                        }
                        if (next < start) {
                            throw new OutOfRangeException("trimmed", null);
                        }
                        Map.Entry<Long, Entry> found = records.ceilingEntry(next);
                        if (found == null || found.getKey() >= before) {
                            return null;
                        }
                        next = found.getKey() + 1;
                        return found.getValue();
                    }

                    @Override
                    public void close() {
                        isOpen = false;
                    }
                };
            }
        }
    }
}
