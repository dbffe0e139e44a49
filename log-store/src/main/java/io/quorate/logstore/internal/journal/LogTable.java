/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/** The whole content of the journal in memory, and the changes that the next round takes. Its lock is never held during I/O. */
final class LogTable {
    private final TreeMap<Long, JournaledLog> logs = new TreeMap<>();
    /** Each log is here once at most. Those that were removed meanwhile are skipped. */
    private final List<JournaledLog> changed = new ArrayList<>();

    private final TreeSet<Long> gone = new TreeSet<>();
    private long youngBytes;
    private long openRound = 1;

    /** The content of a round. Numbers rise within one process, and are not stored. */
    record Round(long number, List<LogUpdate> updates) {}

    synchronized Optional<JournaledLog> find(long groupId) {
        return Optional.ofNullable(logs.get(groupId));
    }

    synchronized JournaledLog findOrAdd(long groupId, Rounds rounds) {
        return logs.computeIfAbsent(groupId, id -> new JournaledLog(id, this, rounds));
    }

    /** Returns the round that makes the removal durable; 0 if there is no such log. */
    synchronized long remove(long groupId) {
        JournaledLog log = logs.remove(groupId);
        if (log == null) {
            return 0;
        }
        log.discard();
        gone.add(groupId);
        return openRound;
    }

    synchronized List<JournaledLog> logs() {
        return List.copyOf(logs.values());
    }

    synchronized int size() {
        return logs.size();
    }

    synchronized long youngBytes() {
        return youngBytes;
    }

    /** An upper limit for the content of a checkpoint. */
    synchronized long bytes() {
        return youngBytes + (long) logs.size() * LogUpdate.HEADER_BYTES;
    }

    synchronized void addYoungBytes(long bytes) {
        youngBytes += bytes;
    }

    /** The number of the round that takes the changes made now. */
    synchronized long openRound() {
        return openRound;
    }

    /** Call once per log and round. */
    synchronized void noteChanged(JournaledLog log) {
        changed.add(log);
    }

    /** Takes the changes since the last round. Removals come first, because a group may have a new log already. */
    synchronized Round takeChanges() {
        List<LogUpdate> updates = new ArrayList<>(changed.size());
        gone.forEach(groupId -> updates.add(LogUpdate.gone(groupId)));
        for (JournaledLog log : changed) {
            // A removed log stays removed, even if its store is still in use.
            if (!log.isDiscarded()) {
                updates.add(log.takeUpdate(false));
            }
        }
        return close(updates);
    }

    /** Takes everything, so that no earlier round is needed. */
    synchronized Round takeCheckpoint() {
        List<LogUpdate> updates = new ArrayList<>(logs.size());
        logs.values().forEach(log -> updates.add(log.takeUpdate(true)));
        return close(updates);
    }

    private Round close(List<LogUpdate> updates) {
        changed.clear();
        gone.clear();
        return new Round(openRound++, updates);
    }
}
