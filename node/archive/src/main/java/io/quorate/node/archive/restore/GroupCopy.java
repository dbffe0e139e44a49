/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.Snapshot;
import io.quorate.node.cluster.recovery.RestoredDirectory;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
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

    /**
     * @param random goes into the names of new packs
     * @param onCopied gets the size of each entry
     */
    void copy(BaseCheck.Checked checked, long random, LongConsumer onCopied) {
        GroupCut cut = checked.cut();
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
        Manifest base = cut.manifest().base();
        // Compaction leaves no pack of aborted records. The floor then tells that the log need not have their offsets.
        if (!base.packs().isEmpty() || base.startOffset() < base.floor()) {
            hold(checked.rescued().isEmpty() ? base : rescue(checked, random), snapshot);
        }
    }

    private Manifest rescue(BaseCheck.Checked checked, long random) {
        Manifest base = checked.cut().manifest().base();
        Substitutes substitutes = new Substitutes(checked.cut(), checked.losses());
        StepName step = new StepName(base.name().generation(), base.name().number(), random);
        synchronized (directory) {
            return substitutes.write(directory.bases().shelfOf(groupId), step, checked.rescued(), base);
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

    /** The intact packs keep their locations, and are read in place. */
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
