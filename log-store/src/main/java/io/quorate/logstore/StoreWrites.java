/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.StoreFiles.Open;
import io.quorate.logstore.internal.journal.JournaledLog;
import io.quorate.logstore.internal.log.KnownDamage;
import io.quorate.logstore.internal.log.PlannedCut;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Changes the end of a {@link LogStore}, in the journal or in the segments. It keeps two rules between them:
 *
 * <ol>
 *   <li>Terms, votes and cuts are durable in the journal before a later entry is written to a segment.
 *   <li>The journal durably gives up its claim on the segments before they are cut.
 * </ol>
 *
 * <p>Any thread may settle. All other calls come from the writing thread.
 */
final class StoreWrites {
    private static final String SETTLE = "settle the entries of the journal";

    private final StoreFiles files;
    private final LogStoreConfig config;
    private final JournaledLog journaled;
    private final KnownDamage damage;

    /** True while the files have changes that the journal does not know. {@link #force} ends that. */
    private volatile boolean isAheadOfJournal;

    private volatile boolean isSettling;
    private volatile boolean isCaching = true;

    StoreWrites(StoreFiles files, LogStoreConfig config) {
        this.files = files;
        this.config = config;
        this.journaled = files.journaled();
        this.damage = files.damage();
    }

    void putHardState(HardState state) {
        if (journaled.isOn()) {
            // The files may be closed for lack of space or handles, and a vote must not wait for them.
            files.checkNotFailed();
            journaled.put(state);
            return;
        }
        Open now = files.alive();
        journaled.put(state);
        isAheadOfJournal = true;
        if (now.hardState().put(state)) {
            now.hardState().mark(marks -> marks.forcedTo(now.log().durableIndex()));
        }
    }

    boolean appendToJournal(List<LogEntry> entries) {
        damage.checkNone();
        files.checkAlive();
        return !isAheadOfJournal && journaled.append(entries, config.segmentBytes());
    }

    void setCaching(boolean caching) {
        isCaching = caching;
    }

    void append(List<LogEntry> entries, boolean isAlone) {
        damage.checkNone();
        extend("append", now -> {
            isAheadOfJournal = true;
            // Without a journal, each flush of a log waits for a force of its own.
            appendAfterYoung(now, entries, isAlone || !journaled.isOn());
        });
    }

    /** Runs a change that adds entries to the segments. */
    private void extend(String what, StoreFiles.Change change) {
        synchronized (files.writeLock()) {
            files.look(what, reader -> {
                files.alive().log().checkEndReadable();
                return reader;
            });
            files.run(what, change);
        }
    }

    private void appendAfterYoung(Open now, List<LogEntry> entries, boolean isAlone) throws IOException {
        now.log().takeBack();
        // Taken before the decisions are forced: the writing thread may add a term and its entries at any time.
        List<LogEntry> young = journaled.young().from(now.end().last().index() + 1);
        journaled.forceDecisions();
        List<LogEntry> latest = entries.isEmpty() ? young : entries;
        if (!latest.isEmpty()) {
            now.hardState()
                    .reserve(
                            latest.get(latest.size() - 1).nextOffset(),
                            Stream.concat(young.stream(), entries.stream()));
        }
        now.hardState().forceState();
        try {
            if (!appendAtOnce(now, young, entries, isAlone)) {
                // Two appends, because a refused one is cut off again, and other threads may be reading the young
                // entries.
                now.log().append(young, isAlone, isCaching);
                now.log().append(entries, isAlone, isCaching);
            }
        } finally {
            if (now.log().hasRefusedEntries()) {
                isAheadOfJournal = true;
            }
        }
    }

    /** Saves an operation of the disk. Returns false, with an unchanged log, unless both lists have found room. */
    private boolean appendAtOnce(Open now, List<LogEntry> young, List<LogEntry> entries, boolean isAlone)
            throws IOException {
        if (young.isEmpty() || entries.isEmpty()) {
            return false;
        }
        List<LogEntry> all = Stream.concat(young.stream(), entries.stream()).toList();
        if (!now.log().fits(all)) {
            return false;
        }
        try {
            now.log().append(all, isAlone, isCaching);
            return true;
        } catch (NoSpaceException full) {
            // The young entries alone may still fit. A snapshot needs them there, before a trim can make room.
            return false;
        }
    }

    void truncateSuffix(long fromIndex) {
        damage.checkNone();
        files.checkAlive();
        synchronized (files.writeLock()) {
            boolean isJournaled = journaled.isOn();
            if (isAheadOfJournal || !isJournaled) {
                files.run("truncate", now -> now.log().takeBack());
            }
            if (isAheadOfJournal && isJournaled) {
                force();
            }
            if (isJournaled && fromIndex > journaled.young().settled().index()) {
                journaled.cut(fromIndex);
            } else {
                cutSegments(fromIndex);
            }
        }
    }

    void cutSegments(long fromIndex) {
        Optional<PlannedCut> cut =
                files.look("truncate", any -> files.alive().log().planCut(fromIndex));
        files.write("truncate", now -> {
            files.forceHardState(now);
            if (cut.isPresent()) {
                isAheadOfJournal = true;
                journaled.release();
                now.log().cut(cut.get());
            }
            // A concurrent reader may have mistaken the removed entries for damage.
            damage.forgetFrom(fromIndex);
        });
    }

    boolean sealActiveSegment() {
        damage.checkNone();
        boolean[] sealed = {false};
        extend("begin another segment", now -> {
            isAheadOfJournal = true;
            appendAfterYoung(now, List.of(), false);
            sealed[0] = now.log().sealActive();
            forceFiles(now);
        });
        return sealed[0];
    }

    void force() {
        journaled.force();
        if (files.needsReopen()) {
            // Everything was forced before the log was closed.
            return;
        }
        if (isAheadOfJournal) {
            synchronized (files.writeLock()) {
                files.runWithoutHold("force", this::forceFiles);
            }
        }
        files.checkAlive();
    }

    private void forceFiles(Open now) throws IOException {
        now.hardState().forceState();
        now.log().force();
        // The end of a log that was opened with damage is not known.
        if (!now.log().hasRefusedEntries() && now.wasIntact()) {
            journaled.settledTo(now.end());
            isAheadOfJournal = false;
        }
    }

    boolean isSettling() {
        return isSettling;
    }

    void settle() {
        settle(() -> {});
    }

    /** @param beforeForce runs between the write and the force, unless nothing is written. The log stays locked */
    void settle(Runnable beforeForce) {
        synchronized (files.writeLock()) {
            if (files.isClosed()
                    || files.needsReopen()
                    || damage.first().isPresent()
                    || journaled.young().isEmpty()) {
                return;
            }
            isSettling = true;
            try {
                extend(SETTLE, now -> appendAfterYoung(now, List.of(), false));
                try {
                    beforeForce.run();
                } finally {
                    // The lock must not be given up before: a cut would take the written entries for young ones.
                    files.runWithoutHold(SETTLE, this::forceFiles);
                }
            } finally {
                isSettling = false;
            }
        }
    }

    void settleUpTo(long index) {
        if (index > journaled.young().settled().index()) {
            settle();
        }
    }

    void leaveJournal() {
        if (!journaled.young().isEmpty()) {
            damage.checkNone();
        }
        settle();
        files.write("write term and vote", files::forceHardState);
    }
}
