/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks the journals of all {@link TrialMember}s against each other, and against the faults that they met. */
final class TrialHistory {
    static final String PROCESSED = "processed";
    static final String COMMITTED = "committed";

    /** A time in which a process did not run. After a kill it has no end. */
    record Outage(long fromNanos, long untilNanos) {}

    /**
     * @param repeated records that a later owner processed again
     * @param inHand   records that were in a handler when its process was stopped, and were finished under a later owner
     */
    record Counts(long records, long repeated, int ownerships, int inHand) {}

    /** The work of one process on one partition under one token. */
    private static final class Ownership {
        private String member;
        private List<Outage> outages;
        private long firstOffset;
        private long nextOffset;
        private long committed;
        /** When each record was processed. */
        private final List<Long> nanos = new ArrayList<>();

        private boolean wasOutBetween(long from, long until) {
            return outages.stream().anyMatch(outage -> outage.fromNanos() <= until && outage.untilNanos() >= from);
        }
    }

    /** By partition and token. */
    private final Map<Integer, Map<Long, Ownership>> ownerships = new TreeMap<>();

    private long repeated;
    private int inHand;

    void add(String member, List<Outage> outages, String journal) {
        // A kill can tear the last line.
        journal.substring(0, journal.lastIndexOf('\n') + 1)
                .lines()
                .forEach(line -> add(member, outages, line.split(" ", -1)));
    }

    private void add(String member, List<Outage> outages, String[] fields) {
        long offset = Long.parseLong(fields[3]);
        Ownership owner = ownerships
                .computeIfAbsent(Integer.parseInt(fields[1]), partition -> new TreeMap<>())
                .computeIfAbsent(Long.parseLong(fields[2]), token -> new Ownership());
        if (owner.member == null) {
            owner.member = member;
            owner.outages = outages;
            owner.firstOffset = offset;
            owner.nextOffset = offset;
        }
        assertEquals(owner.member, member, "two members have one token");
        if (fields[0].equals(COMMITTED)) {
            owner.committed = Math.max(owner.committed, offset + 1);
        } else {
            assertEquals(owner.nextOffset++, offset, () -> member + " is out of order in partition " + fields[1]);
            owner.nanos.add(Long.parseLong(fields[4]));
        }
    }

    /** @param ends the high-water mark of each partition */
    Counts check(List<Long> ends) {
        for (int partition = 0; partition < ends.size(); partition++) {
            long reached = 0;
            Ownership before = null;
            for (Ownership owner : ownerships.getOrDefault(partition, Map.of()).values()) {
                String where = owner.member + " at " + owner.firstOffset + " of partition " + partition;
                assertTrue(owner.firstOffset <= reached, "records were skipped before " + where);
                if (before != null) {
                    checkHandOver(before, owner, where);
                }
                repeated += Math.min(reached, owner.nextOffset) - owner.firstOffset;
                reached = Math.max(reached, owner.nextOffset);
                before = owner;
            }
            assertEquals(ends.get(partition), reached, "records were skipped at the end of partition " + partition);
        }
        return new Counts(
                ends.stream().mapToLong(Long::longValue).sum(),
                repeated,
                ownerships.values().stream().mapToInt(Map::size).sum(),
                inHand);
    }

    private void checkHandOver(Ownership before, Ownership after, String where) {
        long takenNanos = after.nanos.get(0);
        int inTime =
                (int) before.nanos.stream().filter(nanos -> nanos < takenNanos).count();
        int late = before.nanos.size() - inTime;
        // A member that wakes up just before its lease ends may still work for a moment, and then lose its session.
        long lastNanos = (inTime == 0 ? takenNanos : before.nanos.get(inTime - 1)) - TrialMember.SESSION.toNanos() / 3;
        boolean struck = before.wasOutBetween(lastNanos, takenNanos);
        assertTrue(late <= (struck ? 1 : 0), "two owners: " + before.member + " went on after " + where);
        assertTrue(
                after.firstOffset >= Math.max(before.firstOffset, before.committed),
                "a commit was lost before " + where);
        assertTrue(struck || after.firstOffset == before.nextOffset, "work was repeated without a fault by " + where);
        inHand += late;
    }
}
