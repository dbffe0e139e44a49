/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.ShortageException;
import io.quorate.node.replication.disk.FlushRoutes.Route;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.raft.Persist;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The persists of one log for one round of the {@link GroupCommit}, and how many of them are written. One thread at a time. */
final class LogShare {
    private final GroupCommit.Target target;
    private final LogStore store;
    private final List<Persist> persists = new ArrayList<>(1);
    private long sizeBytes;
    private int entryCount;
    private int written;
    private int deferrals;
    private long deferredBytes;
    private Route route = Route.JOURNAL;

    /** The last persist with a term and vote among those that found no room, once the store has taken these two. */
    private Optional<Persist> voteAhead = Optional.empty();

    LogShare(GroupCommit.Target target) {
        this.target = target;
        this.store = target.store();
    }

    GroupCommit.Target target() {
        return target;
    }

    LogStore store() {
        return store;
    }

    void add(Persist persist) {
        persists.add(persist);
        sizeBytes += persist.sizeBytes();
        entryCount += persist.entries().size();
    }

    long payloadBytes() {
        return sizeBytes - (long) entryCount * LogEntry.OVERHEAD_BYTES;
    }

    /** The bytes of payload that no earlier round has seen. */
    long arrivedBytes() {
        return payloadBytes() - deferredBytes;
    }

    void routeTo(Route chosen) {
        route = chosen;
        if (chosen == Route.DEFERRED) {
            deferrals++;
            deferredBytes = payloadBytes();
        }
    }

    Route route() {
        return route;
    }

    int deferrals() {
        return deferrals;
    }

    boolean hasOnlyEntries() {
        return persists.stream().allMatch(LogShare::hasOnlyEntries);
    }

    private static boolean hasOnlyEntries(Persist persist) {
        return persist.hardState().isEmpty()
                && persist.replacement().isEmpty()
                && persist.truncateFrom().isEmpty();
    }

    /**
     * Writes the persists in order. Adjacent entries go into one append, because each append may cost a device write.
     *
     * @throws ShortageException if space or open files ran out. The latest term and vote are written all the same if
     *     the store takes them; see {@link #voteAhead}. A partly written persist can safely be written again
     */
    void write() {
        List<LogEntry> entries = new ArrayList<>(entryCount);
        try {
            for (int next = 0; next < persists.size(); next++) {
                Persist persist = persists.get(next);
                if (!hasOnlyEntries(persist)) {
                    append(entries);
                    written = next;
                    persist.hardState().ifPresent(store::putHardState);
                    if (persist.replacement().isPresent()
                            || persist.truncateFrom().isPresent()) {
                        target.beforeCut();
                    }
                    persist.replacement().map(GroupLog::toStored).ifPresent(store::resetTo);
                    persist.truncateFrom().ifPresent(store::truncateSuffix);
                }
                entries.addAll(persist.entries());
            }
            append(entries);
            written = persists.size();
        } catch (ShortageException shortage) {
            Optional<Persist> vote = unwritten().stream()
                    .filter(persist -> persist.hardState().isPresent())
                    .reduce((earlier, later) -> later);
            // This can meet a shortage too. The vote then waits with the rest.
            vote.flatMap(Persist::hardState).ifPresent(store::putHardState);
            voteAhead = vote;
            throw shortage;
        }
    }

    private void append(List<LogEntry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        if (route == Route.ALONE) {
            store.append(entries);
        } else if (route == Route.AMONG_OTHERS || !store.appendToJournal(entries)) {
            store.appendAmongOthers(entries);
        }
        entries.clear();
    }

    boolean isWritten() {
        return written == persists.size();
    }

    List<Persist> written() {
        return isWritten() ? persists : persists.subList(0, written);
    }

    long writtenBytes() {
        return isWritten()
                ? sizeBytes
                : written().stream().mapToLong(Persist::sizeBytes).sum();
    }

    long unwrittenBytes() {
        return sizeBytes - writtenBytes();
    }

    /** The persist whose term and vote were written ahead of the entries that found no room. */
    Optional<Persist> voteAhead() {
        return voteAhead;
    }

    /** The work that is left after a force. An older term and vote must never be written over the newer ones. */
    List<Persist> leftAfterForce() {
        if (voteAhead.isEmpty()) {
            return List.copyOf(unwritten());
        }
        return unwritten().stream()
                .map(persist -> new Persist(
                        persist.sequence(),
                        Optional.empty(),
                        persist.replacement(),
                        persist.truncateFrom(),
                        persist.entries()))
                .toList();
    }

    /** The work that is left if the force could not start. Entries must not be written twice. */
    List<Persist> leftWithoutForce() {
        List<Persist> left = new ArrayList<>();
        for (Persist done : written()) {
            left.add(new Persist(done.sequence(), done.hardState(), OptionalLong.empty(), List.of()));
        }
        left.addAll(unwritten());
        return left;
    }

    private List<Persist> unwritten() {
        return persists.subList(written, persists.size());
    }
}
