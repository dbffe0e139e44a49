/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.placement;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.GroupDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Remembers which partitions had a log here when the node started. A replica without a log may start only when the
 * registry is current. Otherwise this could happen:
 *
 * <ol>
 *   <li>The node applies the deletion of a topic, removes its logs, and restarts.
 *   <li>It replays the registry, reaches the creation of the topic, and starts an empty replica.
 *   <li>A leader that has not heard of the deletion finds that acknowledged entries are missing there.
 *   <li>The node concludes that its whole data directory is outdated.
 * </ol>
 *
 * <p>Event loop only.
 */
public final class EarlierLogs {
    private final Set<Long> found;
    private boolean current;

    private EarlierLogs(Set<Long> found, boolean current) {
        this.found = found;
        this.current = current;
    }

    /**
     * Lists the logs on the disk. Call it before the registry's log is opened. Blocks.
     *
     * @throws StorageException if the disk fails
     */
    public static EarlierLogs find(Disk disk, DataDirectory data, GroupDirectories directories) {
        long registry = GroupName.METADATA.groupId();
        if (!GroupDirectories.exists(disk, data, registry)
                && !directories.contradicted().has(registry)) {
            // This node has never applied the registry, so it has deleted no log.
            return new EarlierLogs(new TreeSet<>(), true);
        }
        Set<Long> found = new TreeSet<>(directories.journal().groups());
        for (long groupId : GroupDirectories.groupsWithDirectory(disk, data)) {
            Path directory = data.groupDirectory(groupId);
            try {
                List<String> files = disk.list(directory);
                if (files.contains(GroupDirectories.REMOVAL_MARK)) {
                    found.remove(groupId);
                } else if (!files.isEmpty()) {
                    found.add(groupId);
                }
            } catch (IOException e) {
                throw StorageException.of(directory, "cannot be listed", e);
            }
        }
        return new EarlierLogs(found, false);
    }

    public boolean mayBegin(long groupId) {
        return current || found.contains(groupId);
    }

    /** Whether the node has started with the log of a partition. False once the registry is current. */
    public boolean hasPartition() {
        return found.stream().anyMatch(groupId -> groupId != GroupName.METADATA.groupId());
    }

    public boolean isRegistryCurrent() {
        return current;
    }

    /** Called when the registry has caught up with every deletion that this node applied before it started. */
    public void registryIsCurrent() {
        current = true;
        found.clear();
    }
}
