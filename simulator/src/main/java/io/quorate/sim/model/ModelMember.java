/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import io.quorate.raft.Persist;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One member in the model. It has two versions of its term, vote and log: the latest and the durable one. The pending
 * writes lead from the durable version to the latest.
 */
final class ModelMember {
    private HardState hardState = HardState.INITIAL;
    private ModelLog log = new ModelLog();
    private HardState durableHardState = HardState.INITIAL;
    private ModelLog durableLog = new ModelLog();
    private final ArrayDeque<Step> inFlight = new ArrayDeque<>();
    /** The writes up to this sequence have a durable term and vote, even if their entries are pending. */
    private long hardStateSequence;

    private boolean damaged;

    /** @param replacement the entries that replace the log before the rest of the write; null to keep the log */
    private record Step(Persist persist, @Nullable List<LogEntry> replacement) {}

    HardState hardState() {
        return hardState;
    }

    ModelLog log() {
        return log;
    }

    HardState durableHardState() {
        return durableHardState;
    }

    ModelLog durableLog() {
        return durableLog;
    }

    /**
     * Starts a write. The caller must then {@link #append} its entries.
     *
     * @param replacement the entries that a snapshot covers, if one replaces the log
     */
    void issued(Persist persist, Optional<List<LogEntry>> replacement) {
        hardState = persist.hardState().orElse(hardState);
        Step step = new Step(persist, replacement.orElse(null));
        cut(log, step);
        inFlight.addLast(step);
    }

    /** Appends one entry of the write that was last {@link #issued}. */
    void append(LogEntry entry) {
        log.append(entry);
    }

    /** Makes the writes up to this sequence durable. */
    void completed(long sequence) {
        while (!inFlight.isEmpty() && inFlight.peekFirst().persist().sequence() <= sequence) {
            Step step = inFlight.removeFirst();
            writtenHardState(step).ifPresent(state -> durableHardState = state);
            cut(durableLog, step);
            step.persist().entries().forEach(durableLog::append);
        }
    }

    /** Makes only the term and vote of the writes up to this sequence durable, as on a full disk. */
    void completedHardState(long sequence) {
        for (Step step : inFlight) {
            if (step.persist().sequence() <= sequence) {
                writtenHardState(step).ifPresent(state -> durableHardState = state);
            }
        }
        hardStateSequence = sequence;
    }

    private Optional<HardState> writtenHardState(Step step) {
        return step.persist().hardState().filter(state -> step.persist().sequence() > hardStateSequence);
    }

    private static void cut(ModelLog log, Step step) {
        if (step.replacement() != null) {
            log.replaceBy(step.replacement());
        }
        step.persist().truncateFrom().ifPresent(log::truncateSuffix);
    }

    void damaged() {
        damaged = true;
    }

    /** Whether damage was found in its log, and it has not been opened since. */
    boolean isDamaged() {
        return damaged;
    }

    /** Whether any write is pending. */
    boolean isWriting() {
        return !inFlight.isEmpty();
    }

    /** Whether a crash may leave this term and vote: they are durable or in a pending write. */
    boolean mayRecover(HardState found) {
        return found.equals(durableHardState)
                || inFlight.stream()
                        .map(this::writtenHardState)
                        .anyMatch(
                                written -> written.isPresent() && written.get().equals(found));
    }

    /** Whether a crash may leave this log: the durable log, changed by any prefix of the pending writes. */
    boolean mayRecover(ModelLog found) {
        ModelLog possible = durableLog.copy();
        if (possible.equals(found)) {
            return true;
        }
        for (Step step : inFlight) {
            Persist persist = step.persist();
            if (step.replacement() != null) {
                possible.replaceBy(step.replacement());
                if (possible.equals(found)) {
                    return true;
                }
            }
            // A truncation works backwards from the end, and a crash may stop it at any entry.
            long cutFrom = persist.truncateFrom().orElse(possible.lastIndex() + 1);
            while (possible.lastIndex() >= cutFrom) {
                possible.truncateSuffix(possible.lastIndex());
                if (possible.equals(found)) {
                    return true;
                }
            }
            for (LogEntry entry : persist.entries()) {
                possible.append(entry);
                if (possible.equals(found)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the entry is durable or in a pending write, even if a later pending write truncates it. */
    boolean mayHold(LogEntry entry) {
        long index = entry.index();
        return durableLog.entry(index).filter(entry::equals).isPresent()
                || log.entry(index).filter(entry::equals).isPresent()
                || inFlight.stream()
                        .anyMatch(step -> step.persist().entries().contains(entry)
                                || step.replacement() != null
                                        && step.replacement().contains(entry));
    }

    /** Whether a pending write removes the entry at this index. */
    boolean mayHaveCut(long index) {
        return inFlight.stream()
                .anyMatch(step -> step.persist().truncateFrom().orElse(Long.MAX_VALUE) <= index
                        || step.replacement() != null && step.replacement().size() < index);
    }

    /** Restarts the member from the state that was found on its disk. */
    void recovered(HardState foundHardState, ModelLog foundLog) {
        hardState = foundHardState;
        durableHardState = foundHardState;
        log = foundLog;
        durableLog = foundLog.copy();
        inFlight.clear();
        hardStateSequence = 0;
        damaged = false;
    }
}
