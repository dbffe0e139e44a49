/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.StoredArchive;
import io.quorate.node.api.ArchiveFault;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.replication.archive.Archive;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.hosting.ReplicaReports;
import io.quorate.v1.DescribeClusterResponse;
import java.util.ArrayList;
import java.util.List;

/** Finds the replicas of this node that have records only in a bucket. The settings of their topics do not tell. Event loop only. */
public record RemotePacks(MetadataService metadata, ReplicaReports replicas) {
    private List<Pack> of(long groupId) {
        return replicas.base(groupId).stream()
                .flatMap(base -> base.manifest().packs().stream())
                .filter(pack -> !pack.isLocal())
                .toList();
    }

    boolean exist() {
        return replicas.groupIds().stream().anyMatch(groupId -> !of(groupId).isEmpty());
    }

    /** False also while a replica cannot tell, because it is not open or has lost its base. */
    boolean areAllIn(long folder) {
        return replicas.groupIds().stream()
                .allMatch(groupId ->
                        replicas.base(groupId).filter(base -> !base.isLost()).isPresent()
                                && of(groupId).stream()
                                        .allMatch(pack ->
                                                pack.location().orElseThrow().folder() == folder));
    }

    /** The faults of a node that cannot reach that bucket. */
    List<ArchiveFault> unreachable(String cause) {
        List<ArchiveFault> faults = new ArrayList<>();
        for (long groupId : replicas.groupIds()) {
            List<Pack> packs = of(groupId);
            if (!packs.isEmpty()) {
                metadata.registry()
                        .nameOf(groupId)
                        .ifPresent(name -> faults.add(new ArchiveFault(
                                ArchiveFault.Harm.UNREACHABLE, name.label(), Archive.recordsOf(packs), cause, 0)));
            }
        }
        return faults;
    }

    /** For a node without {@code archive.url}. Adds nothing if the node needs none. */
    public void describe(DescribeClusterResponse.Builder view) {
        StoredArchive state = metadata.registry().archive();
        boolean hadArchive = state.getFolder() != 0 || state.getFormersCount() > 0;
        List<ArchiveFault> faults = hadArchive ? unreachable("archive.url is not set") : List.of();
        if (!faults.isEmpty()) {
            view.setArchive(ArchiveWatch.withFaults(faults)
                    .setUntilMs(state.getUntilMs())
                    .setReceiptUrl(state.getUrl()));
        }
    }
}
