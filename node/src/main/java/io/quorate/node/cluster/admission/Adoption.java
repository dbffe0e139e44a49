/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.admission;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.DirectoryInspection;
import io.quorate.logstore.DirectoryInspection.Owner;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Records an operator's promise that a copied or restored data directory is the newest one. Nodes cannot check this
 * themselves: after all of them were restored, none remembers a newer state. Blocks.
 */
public final class Adoption {
    private Adoption() {}

    /**
     * Lets the next node on this directory use it as it is. That node also forgets the stamps that it has seen from its
     * peers, and the outsiders of a {@link SecondCluster}. The peers are not affected: a peer that has seen a newer
     * state of this directory still objects.
     *
     * @param directory the data directory of a stopped node
     * @return the cluster and node that own the directory; empty if it is not a data directory
     * @throws StorageException if the directory is in use or damaged, or the disk fails
     */
    public static Optional<Owner> adopt(Disk disk, Path directory) {
        Optional<Owner> owner = ownerOf(disk, directory);
        owner.ifPresent(known -> {
            try (DataDirectory opened = DataDirectory.open(disk, directory, known.clusterId(), known.nodeId(), 0)) {
                // The directory is adopted last, so that the node still distrusts it after a crash between these steps.
                KnownPeersFile peers = new KnownPeersFile(disk, directory);
                peers.forgetSeen();
                peers.read()
                        .filter(stored -> !stored.outsiders().isEmpty())
                        .ifPresent(stored -> peers.write(stored.withOutsiders(List.of())));
                opened.stamps().adopt();
            }
        });
        return owner;
    }

    private static Optional<Owner> ownerOf(Disk disk, Path directory) {
        try {
            Optional<DirectoryInspection> found = DirectoryInspection.find(disk, directory, Optional.empty());
            if (found.isEmpty()) {
                return Optional.empty();
            }
            try (DirectoryInspection inspection = found.get()) {
                return inspection.owner();
            }
        } catch (IOException e) {
            throw new StorageException(directory, "cannot be read", e);
        }
    }
}
