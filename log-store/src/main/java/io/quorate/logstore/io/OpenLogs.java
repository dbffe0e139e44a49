/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Limits how many logs have open files, and closes the files of unused logs. A log does not notice that: it works on a
 * {@link #diskOfLog disk of its own}, which opens the files again on demand.
 *
 * <p>The limit is exceeded only by logs that a thread uses at this moment. Thread-safe. This class never calls a log
 * while it holds its own lock.
 */
public final class OpenLogs {
    private final Disk disk;
    private final int maxLogs;

    /** The logs that have open files, in the order in which they opened them. */
    private final Set<LogHandles> open = new LinkedHashSet<>();

    /** @param maxLogs how many logs may have open files */
    public OpenLogs(Disk disk, int maxLogs) {
        this.disk = disk;
        this.maxLogs = maxLogs;
    }

    /** Returns the disk for one log. While the log is open, its files must be renamed and deleted only through it. */
    public Disk diskOfLog() {
        return new LogDisk(disk, new LogHandles(disk, this));
    }

    /** How many logs have open files. */
    public synchronized int count() {
        return open.size();
    }

    /** Closes the files of the logs that were not used since the last call. Blocks. */
    public void closeUnused() {
        all().forEach(LogHandles::suspendIfUnused);
    }

    private synchronized List<LogHandles> all() {
        return List.copyOf(open);
    }

    synchronized void opened(LogHandles log) {
        open.add(log);
    }

    synchronized void closed(LogHandles log) {
        open.remove(log);
    }

    /** Closes the files of other logs until one more log fits. */
    void makeRoom() {
        while (count() >= maxLogs) {
            if (!suspendOne()) {
                return;
            }
        }
    }

    /** Closes the files of the log that has had them longest. Returns false if all logs are in use. */
    boolean suspendOne() {
        for (int left = count(); left > 0; left--) {
            if (rotate().map(LogHandles::suspend).orElse(false)) {
                return true;
            }
        }
        return false;
    }

    /** Moves the first log to the end, so that a log in use does not hide the others. */
    private synchronized Optional<LogHandles> rotate() {
        if (open.isEmpty()) {
            return Optional.empty();
        }
        LogHandles first = open.iterator().next();
        open.remove(first);
        open.add(first);
        return Optional.of(first);
    }
}
