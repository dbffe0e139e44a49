/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.recovery;

import io.quorate.logstore.LostEntry;
import io.quorate.logstore.internal.journal.YoungEntries;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The entries that take the place of damaged ones.
 *
 * @param copies the entries that other replicas still had, by index
 * @param lost the other entries. Their terms and offsets may be guesses, so they are fitted between the copies
 */
public record Substitutes(NavigableMap<Long, LogEntry> copies, List<LostEntry> lost) {
    /** Leaves out an offered entry if this log cannot have had its term at its index. */
    public static Substitutes of(List<LostEntry> damaged, Map<Long, LogEntry> offered, YoungEntries young) {
        Substitutes all = new Substitutes(new TreeMap<>(), new ArrayList<>());
        for (LostEntry entry : damaged) {
            LogEntry copy = offered.get(entry.id().index());
            if (copy != null && copy.term() >= entry.id().term() && !contradicts(copy, young)) {
                all.copies.put(copy.index(), copy);
            }
        }
        List<LostEntry> run = new ArrayList<>();
        for (LostEntry entry : damaged) {
            long index = entry.id().index();
            if (all.copies.containsKey(index)) {
                continue;
            }
            if (!run.isEmpty() && run.get(run.size() - 1).id().index() + 1 != index) {
                all.fit(run);
                run.clear();
            }
            run.add(entry);
        }
        if (!run.isEmpty()) {
            all.fit(run);
        }
        return all;
    }

    private static boolean contradicts(LogEntry copy, YoungEntries young) {
        return !young.isEmpty()
                && copy.index() <= young.settled().index()
                && copy.term() > young.settled().term();
    }

    /** Adds consecutive lost entries. If a neighbour moves their offsets, they share these evenly. */
    private void fit(List<LostEntry> run) {
        LostEntry first = run.get(0);
        LostEntry last = run.get(run.size() - 1);
        LogEntry before = copies.get(first.id().index() - 1);
        LogEntry behind = copies.get(last.id().index() + 1);
        long guessedEnd = last.baseOffset() + last.recordCount();
        long offset = before == null ? first.baseOffset() : before.nextOffset();
        long end = behind == null ? guessedEnd : behind.baseOffset();
        if (end < offset) {
            throw new IllegalArgumentException("the offsets around entry " + first.id() + " do not fit together");
        }
        boolean isMoved = offset != first.baseOffset() || end != guessedEnd;
        long left = run.size();
        for (LostEntry entry : run) {
            int records = isMoved ? Math.toIntExact((end - offset + left - 1) / left) : entry.recordCount();
            long term = Math.max(entry.id().term(), before == null ? 0 : before.term());
            EntryType type = records > 0 && entry.type() == EntryType.NO_OP ? EntryType.RECORDS : entry.type();
            lost.add(new LostEntry(
                    new EntryId(term, entry.id().index()), type, offset, records, entry.timestampMillis()));
            offset += records;
            left--;
        }
    }
}
