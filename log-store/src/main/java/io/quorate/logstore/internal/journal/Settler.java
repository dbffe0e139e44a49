/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.StorageException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Moves young entries into their segments in the background, so that the next checkpoint is small. A pass settles each
 * log once, the largest first. One worker does that, because forces in parallel delay the rounds. More join while the
 * journal is crowded. Thread-safe.
 */
final class Settler {
    private static final int MAX_WORKERS = 16;

    private final Executor executor;
    private final LogTable table;
    private final Rounds rounds;
    private final ArrayDeque<JournaledLog> waiting = new ArrayDeque<>();
    private int workers;

    private record Candidate(JournaledLog log, long bytes) {}

    Settler(Executor executor, LogTable table, Rounds rounds) {
        this.executor = executor;
        this.table = table;
        this.rounds = rounds;
    }

    /** Starts a pass unless one is under way. */
    void request(boolean isCrowded) {
        Runnable work;
        synchronized (this) {
            if (workers > 0 && (!isCrowded || waiting.isEmpty() || workers == MAX_WORKERS)) {
                return;
            }
            work = workers++ == 0 ? this::plan : this::settleNext;
        }
        run(work);
    }

    private void plan() {
        if (rounds.growIfBusy()) {
            synchronized (this) {
                workers--;
            }
            return;
        }
        long carriedBytes = JournalSizes.carriedBytes(rounds.fileBytes(), table.size());
        List<JournaledLog> due = table.logs().stream()
                .map(log -> new Candidate(log, log.young().bytes()))
                .filter(candidate -> candidate.bytes() > carriedBytes)
                .sorted(Comparator.comparingLong(Candidate::bytes).reversed())
                .map(Candidate::log)
                .toList();
        synchronized (this) {
            waiting.addAll(due);
        }
        settleNext();
    }

    /** Settles one log per task, so that other work of the executor gets its turn. */
    private void settleNext() {
        JournaledLog log;
        synchronized (this) {
            log = waiting.poll();
            if (log == null) {
                if (--workers == 0) {
                    rounds.endLapSoon();
                }
                return;
            }
        }
        try {
            log.settle();
        } catch (StorageException notNow) {
            // The entries stay in the journal. A store that has failed tells its owner at the next call.
        }
        run(this::settleNext);
    }

    private void run(Runnable work) {
        try {
            executor.execute(work);
        } catch (RejectedExecutionException stopping) {
            // The next start finds the entries in the journal.
        }
    }
}
