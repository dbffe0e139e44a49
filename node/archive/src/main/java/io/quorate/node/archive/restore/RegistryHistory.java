/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import java.util.Optional;

/** Replays the registry from the archive. */
public final class RegistryHistory {

    private RegistryHistory() {}

    /** The registry at a cut. */
    public static MetadataStateMachine at(GroupCut cut) {
        MetadataStateMachine registry = new MetadataStateMachine((entry, outcome) -> {});
        cut.snapshot().map(GroupLog::toGroup).ifPresent(registry::restore);
        cut.forEachEntry(registry::apply);
        return registry;
    }

    /** The registry with all entries that the folder has, also those after the last receipt. */
    public static MetadataStateMachine newest(Folder folder) {
        ArchivedLog log = logOf(folder);
        return newest(log, Math.max(log.highestIndex(), folder.last().getEnds(0).getIndex()));
    }

    /** For a folder without a complete backup. A restored registry begins with a snapshot, so it is empty without a manifest. */
    static Optional<MetadataStateMachine> newestUnreceipted(Bucket bucket, long folder) {
        ArchivedLog log = ArchivedLog.list(new BucketShelf(bucket, folder, GroupName.METADATA.groupId()))
                .inLastHistory();
        return log.manifests().isEmpty() && log.reachFrom(0) == 0
                ? Optional.empty()
                : Optional.of(newest(log, log.highestIndex()));
    }

    private static MetadataStateMachine newest(ArchivedLog log, long needed) {
        return Intact.read(() -> replay(log, log.newestManifest(), needed))
                .orElseGet(() -> replay(log, Intact.manifestsOf(log).newestManifest(), needed));
    }

    static ArchivedLog logOf(Folder folder) {
        return folder.logOf(GroupName.METADATA.groupId()).inHistoryOf(folder.generation());
    }

    private static MetadataStateMachine replay(ArchivedLog log, ArchiveManifest start, long neededIndex) {
        MetadataStateMachine registry = new MetadataStateMachine((entry, outcome) -> {});
        log.snapshotOf(start).map(GroupLog::toGroup).ifPresent(registry::restore);
        log.read(start.snapshotIndex() + 1, Math.max(neededIndex, log.reachFrom(start.snapshotIndex())), entry -> {
            registry.apply(entry);
            return true;
        });
        return registry;
    }
}
