/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Compares the acknowledgements of numbered records with the log. It keeps only the newest ones, so a writer may run for
 * ever. A check has three steps, and their order matters:
 *
 * <ol>
 *   <li>{@link #begin} notes the records that are acknowledged by now.
 *   <li>The caller reads the log from the leader, up to its end. Each of these records must be in it.
 *   <li>{@link #finish} counts those that are not at their offset as lost.
 * </ol>
 *
 * <p>Thread-safe.
 */
final class Ledger {
    /** A whole check finds the loss of a record until this many newer ones have been checked. */
    static final int KEPT = 10_000;

    /** While checks or acknowledgements fail, the writer stops at these limits. */
    private static final int MAX_ENTRIES = 10 * KEPT;

    private static final int MAX_OPEN = 1_000;

    private enum State {
        UNREAD,
        READ,
        LOST
    }

    private static final class Entry {
        final long number;
        final long offset;
        State state = State.UNREAD;

        Entry(long number, long offset) {
            this.number = number;
            this.offset = offset;
        }
    }

    /** The records that one read must find, and the offset at which it must begin. */
    static final class Check {
        private final List<Entry> due;
        final long fromOffset;

        private Check(List<Entry> due, long fromOffset) {
            this.due = due;
            this.fromOffset = fromOffset;
        }
    }

    /**
     * @param failed sent, but never acknowledged. Such a record may be in the log or not
     * @param pauseNanos how long the writer has been waiting for its next acknowledgement
     */
    record Counts(
            long sent,
            long acknowledged,
            long failed,
            long readBack,
            long lost,
            long duplicated,
            long pauseNanos,
            long longestPauseNanos) {}

    /** The acknowledged records, by number. */
    private final TreeMap<Long, Entry> entries = new TreeMap<>();

    /** The offset at which each number was read first. */
    private final Map<Long, Long> places = new HashMap<>();

    /** All records below this offset have been looked at for duplicates. */
    private long readUntil;

    private OptionalLong waitingSinceNanos = OptionalLong.empty();
    private long sent;
    private long acknowledged;
    private long failed;
    private long readBack;
    private long lost;
    private long duplicated;
    private long longestPauseNanos;

    /** @param firstOffset the end of the log before the first record */
    Ledger(long firstOffset) {
        this.readUntil = firstOffset;
    }

    synchronized boolean hasRoom() {
        return open() < MAX_OPEN && Math.max(entries.size(), places.size()) < MAX_ENTRIES;
    }

    private long open() {
        return sent - acknowledged - failed;
    }

    /** Returns the number of the record. */
    synchronized long onSend(long nowNanos) {
        waitingSinceNanos = OptionalLong.of(waitingSinceNanos.orElse(nowNanos));
        return ++sent;
    }

    synchronized void onAcknowledged(long number, long offset, long nowNanos) {
        acknowledged++;
        entries.put(number, new Entry(number, offset));
        endPause(nowNanos);
        if (open() > 0) {
            waitingSinceNanos = OptionalLong.of(nowNanos);
        }
    }

    /** A failure does not end a pause. */
    synchronized void onFailed() {
        failed++;
    }

    synchronized void endPause(long nowNanos) {
        longestPauseNanos = Math.max(longestPauseNanos, nowNanos - waitingSinceNanos.orElse(nowNanos));
        waitingSinceNanos = OptionalLong.empty();
    }

    /** @param whole whether records that have been read back are due again. A new leader may lack them */
    synchronized Check begin(boolean whole) {
        List<Entry> due = entries.values().stream()
                .filter(entry -> entry.state == State.UNREAD || (whole && entry.state == State.READ))
                .toList();
        return new Check(due, due.stream().mapToLong(entry -> entry.offset).reduce(readUntil, Math::min));
    }

    /** @param log the numbers that were read, by offset */
    synchronized void finish(Check check, SortedMap<Long, Long> log) {
        log.tailMap(readUntil).forEach((offset, number) -> {
            if (places.putIfAbsent(number, offset) != null) {
                duplicated++;
            }
            readUntil = offset + 1;
        });
        for (Entry entry : check.due) {
            boolean found = Long.valueOf(entry.number).equals(log.get(entry.offset));
            readBack += (found ? 1 : 0) - (entry.state == State.READ ? 1 : 0);
            lost += found ? 0 : 1;
            entry.state = found ? State.READ : State.LOST;
        }
    }

    /** Forgets the oldest records that have been checked. Returns the lowest offset that a later check may need. */
    synchronized long forgetOld() {
        while (entries.size() > KEPT && entries.firstEntry().getValue().state != State.UNREAD) {
            entries.pollFirstEntry();
        }
        long needed = begin(true).fromOffset;
        places.values().removeIf(offset -> offset < needed - KEPT);
        return needed;
    }

    synchronized Counts counts(long nowNanos) {
        long pause = Math.max(0, nowNanos - waitingSinceNanos.orElse(nowNanos));
        return new Counts(
                sent, acknowledged, failed, readBack, lost, duplicated, pause, Math.max(pause, longestPauseNanos));
    }
}
