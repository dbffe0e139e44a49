/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.NodeWarnings;
import java.io.IOException;

/** Warns if the file system of the data directory lacks something that a safeguard or a setting needs. */
public final class DiskWarnings {
    private DiskWarnings() {}

    /** Examines the file system. Blocks. */
    public static void raise(NodeWarnings warnings, Disk disk, DataDirectory directory, LogStoreConfig config) {
        try {
            if (!directory.stamps().canTellCopies()) {
                warnings.raise(
                        "disk.copies",
                        "cannot tell a restored copy of its data directory from the original, because the file system"
                                + " gives no creation times: use ext4, XFS, Btrfs or ZFS,"
                                + " or treat a restored directory as a lost disk (docs/guides/guarantees.md)");
            }
            if (config.directIo() && disk.directBlockBytes(directory.root()) == 0) {
                warnings.raise(
                        "disk.direct",
                        "writes and scrubs through the operating system's cache, because the file system has"
                                + " no direct I/O: use ext4 or XFS, or set log.direct_io to false; reboot the machine"
                                + " after a failed flush");
            }
        } catch (IOException failed) {
            warnings.raise(
                    "disk.unknown",
                    "could not check at its start whether the file system has creation times and direct I/O: "
                            + failed.getMessage() + "; check the disk, and restart the node");
        }
    }
}
