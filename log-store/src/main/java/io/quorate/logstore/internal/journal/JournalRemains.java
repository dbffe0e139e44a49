/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.LostStateException;
import io.quorate.logstore.internal.format.IdentityFile;
import io.quorate.logstore.io.BadBlocks;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Collects the remains of each log from the intact rounds of a LOST journal, before and after the damage. */
public final class JournalRemains {
    private final TreeMap<Long, Log> logs = new TreeMap<>();
    private int intactRounds;

    /** Counts the places where rounds are missing. */
    private int gaps;

    /** The remains of one log. Its entries may have gaps. */
    public final class Log {
        private final TreeMap<Long, LogEntry> entries = new TreeMap<>();
        private HardState state = HardState.INITIAL;
        private EntryId settled = EntryId.NONE;
        private long lastIndex;
        private int gapsBeforeLastUpdate;

        private void apply(LogUpdate update) {
            entries.tailMap(update.fromIndex(), true).clear();
            update.entries().forEach(entry -> entries.put(entry.index(), entry));
            entries.headMap(update.settled().index(), true).clear();
            state = update.state();
            settled = update.settled();
            lastIndex = update.fromIndex() - 1 + update.entries().size();
            gapsBeforeLastUpdate = gaps;
        }

        public Collection<LogEntry> entriesAfter(long index) {
            return entries.tailMap(index, false).values();
        }

        /** Whether the log is known to have had no entry after this index. */
        public boolean endsBy(long index) {
            return gapsBeforeLastUpdate == gaps && lastIndex <= index;
        }

        /** Gives term, vote and claim to a journal in memory. The term is raised to {@code leastTerm}. */
        public void claimIn(Rounds rounds, long groupId, long leastTerm) {
            HardState raised = state.term() < leastTerm ? new HardState(leastTerm, Optional.empty()) : state;
            rounds.beginWith(new LogUpdate(groupId, raised, settled, settled.index() + 1, List.of()));
        }
    }

    private JournalRemains() {}

    /** Changes nothing. A few unreadable blocks count as damaged. */
    public static JournalRemains read(Disk disk, Path root, IdentityFile owner) throws IOException {
        List<DiskFile> files = new ArrayList<>();
        try {
            List<RoundReader> readers = new ArrayList<>();
            Path directory = SetAside.lostJournal(disk, root);
            for (Path path : List.of(directory.resolve("0"), directory.resolve("1"))) {
                if (disk.exists(path)) {
                    files.add(0, disk.open(path));
                    readers.add(new RoundReader(path, new BlockWindow(files.get(0), new Sectors(owner))));
                }
            }
            readers.sort(Comparator.comparingLong(reader -> -reader.newest().lap()));
            JournalRemains remains = new JournalRemains();
            remains.readNewest(readers);
            return remains;
        } finally {
            for (DiskFile file : files) {
                file.close();
            }
        }
    }

    private void readNewest(List<RoundReader> newestFirst) throws IOException {
        for (RoundReader reader : newestFirst) {
            boolean hasCheckpoint = readRound(reader) && gaps == 0;
            if (intactRounds + gaps == 0) {
                // The checkpoint is torn, or the file is erased.
                continue;
            }
            boolean hasMore = true;
            while (hasMore) {
                hasMore = readRound(reader);
            }
            // Without a checkpoint this may be an old lap, and the newest one is gone. An older lap rules that out.
            long lap = reader.newest().lap();
            boolean isNewest = hasCheckpoint
                    || newestFirst.stream()
                            .anyMatch(other ->
                                    other.newest().lap() > 0 && other.newest().lap() < lap);
            gaps += isNewest && reader.isComplete() ? 0 : 1;
            return;
        }
        gaps++;
    }

    /** Returns false at the end of the file. */
    private boolean readRound(RoundReader reader) throws IOException {
        Optional<ByteBuffer> round;
        try {
            round = reader.next();
        } catch (LostStateException damaged) {
            gaps++;
            return reader.skip();
        } catch (IOException unreadable) {
            BadBlocks.rethrowOtherCause(unreadable);
            gaps++;
            return reader.skip();
        }
        round.ifPresent(this::apply);
        return round.isPresent();
    }

    private void apply(ByteBuffer round) {
        intactRounds++;
        try {
            while (round.hasRemaining()) {
                LogUpdate update = LogUpdate.read(round);
                if (update.isGone()) {
                    logs.remove(update.groupId());
                } else {
                    logs.computeIfAbsent(update.groupId(), first -> new Log()).apply(update);
                }
            }
        } catch (IllegalArgumentException impossible) {
            gaps++;
        }
    }

    public boolean hasGaps() {
        return gaps > 0;
    }

    public Set<Long> groups() {
        return logs.keySet();
    }

    /** The remains of a log; they are empty if no intact round names it. */
    public Log of(long groupId) {
        return logs.getOrDefault(groupId, new Log());
    }
}
