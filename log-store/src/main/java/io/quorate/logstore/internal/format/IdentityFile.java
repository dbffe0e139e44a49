/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.format;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The file that names the owner of a data directory:
 * <pre>
 *   0  8  magic "QRTNODE\n"
 *   8  4  format version: 3 if the directory has a journal, otherwise 2
 *  12  4  node id
 *  16  8  disk id: random, chosen when the directory is created
 *  24  1  length of the cluster id in bytes
 *  25     cluster id, UTF-8, then zeros
 * 508  4  CRC32C of everything before it
 * </pre>
 *
 * @param node the cluster and node; its group id is 0
 */
public record IdentityFile(StoreIdentity node, long diskId, boolean hasJournal) {
    public static final String NAME = "IDENTITY";

    private static final int VERSION_WITH_JOURNAL = 3;
    private static final int BYTES = 512;
    private static final long MAGIC = 0x5152544E4F44450AL;

    /**
     * Reads an existing file.
     *
     * @throws CorruptLogException if it is damaged
     * @throws StorageException if it has a newer version
     */
    public static IdentityFile read(Disk disk, Path path) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        try (DiskFile file = disk.open(path)) {
            if (file.read(bytes, 0) < BYTES || !Headers.isIntact(bytes, MAGIC)) {
                throw new CorruptLogException(path, 0, 0, "the identity is damaged");
            }
        }
        int version = bytes.getInt(8);
        if (version > VERSION_WITH_JOURNAL) {
            throw Headers.tooNew(path, "format version " + version, "version " + VERSION_WITH_JOURNAL);
        }
        boolean hasJournal = version == VERSION_WITH_JOURNAL;
        if (!hasJournal) {
            Headers.checkVersion(path, bytes);
        }
        String clusterId = new String(bytes.array(), 25, bytes.get(24) & 0xFF, StandardCharsets.UTF_8);
        try {
            return new IdentityFile(new StoreIdentity(clusterId, bytes.getInt(12), 0), bytes.getLong(16), hasJournal);
        } catch (IllegalArgumentException e) {
            throw new CorruptLogException(path, 0, 0, "the identity is invalid: " + e.getMessage());
        }
    }

    public IdentityFile withJournal(boolean journal) {
        return new IdentityFile(node, diskId, journal);
    }

    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        byte[] clusterId = node.clusterId().getBytes(StandardCharsets.UTF_8);
        bytes.putLong(0, MAGIC)
                .putInt(8, hasJournal ? VERSION_WITH_JOURNAL : Headers.VERSION)
                .putInt(12, node.nodeId())
                .putLong(16, diskId)
                .put(24, (byte) clusterId.length)
                .put(25, clusterId);
        Headers.seal(bytes);
        return bytes;
    }

    /** Throws if the directory {@code root} belongs to another node or cluster than {@code wanted}. */
    public void checkIs(IdentityFile wanted, Path root) {
        if (!node.equals(wanted.node())) {
            throw new StorageException(
                    root,
                    "belongs to node " + node.nodeId() + " of cluster '" + node.clusterId() + "', but this is node "
                            + wanted.node().nodeId() + " of cluster '"
                            + wanted.node().clusterId()
                            + "'; give this node its own directory",
                    null);
        }
    }
}
