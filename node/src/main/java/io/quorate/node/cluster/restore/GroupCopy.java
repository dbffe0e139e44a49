/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.Snapshot;
import io.quorate.node.cluster.recovery.RestoredDirectory;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.Manifest;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Writes the log and the base of one group into a restored directory. Several groups may wait for the bucket at once. */
final class GroupCopy implements AutoCloseable {

    private static final int APPEND_BYTES = 1 << 20;

    private final RestoredDirectory directory;
    private final long groupId;
    private final LogStore store;
    private final List<LogEntry> unwritten = new ArrayList<>();
    private long unwrittenBytes;

    GroupCopy(RestoredDirectory directory, long groupId) {
        this.directory = directory;
        this.groupId = groupId;
        synchronized (directory) {
            store = directory.open(groupId);
        }
    }

    void beginAt(Snapshot snapshot) {
        synchronized (directory) {
            store.putHardState(new HardState(snapshot.last().term(), Optional.empty()));
            store.force();
            store.resetTo(snapshot);
        }
    }

    /** @param onCopied gets the size of each entry */
    void copy(GroupCut cut, LongConsumer onCopied) {
        Optional<Snapshot> snapshot = cut.snapshot();
        snapshot.ifPresent(this::beginAt);
        cut.forEachEntry(entry -> {
            unwritten.add(entry);
            unwrittenBytes += entry.sizeBytes();
            if (unwrittenBytes >= APPEND_BYTES || entry.index() == cut.lastIndex()) {
                append(entry.term());
            }
            onCopied.accept(entry.sizeBytes());
        });
        // A base without packs has only trimmed records.
        if (!cut.manifest().base().packs().isEmpty()) {
            hold(cut.manifest().base(), snapshot);
        }
    }

    private void append(long term) {
        synchronized (directory) {
            if (store.hardState().term() < term) {
                store.putHardState(new HardState(term, Optional.empty()));
            }
            store.append(List.copyOf(unwritten));
            store.force();
        }
        unwritten.clear();
        unwrittenBytes = 0;
    }

    /** The packs keep their locations, and are read in place. */
    private void hold(Manifest base, Optional<Snapshot> snapshot) {
        synchronized (directory) {
            directory
                    .bases()
                    .hold(
                            groupId,
                            snapshot.filter(found -> found.nextOffset() == base.floor())
                                    .map(found -> base.withFloorEntry(found.last())
                                            .withSnapshot(Base.putSnapshot(
                                                    directory.bases().shelfOf(groupId), base.name(), found)))
                                    .orElse(base));
        }
    }

    @Override
    public void close() {
        synchronized (directory) {
            store.close();
        }
    }
}
