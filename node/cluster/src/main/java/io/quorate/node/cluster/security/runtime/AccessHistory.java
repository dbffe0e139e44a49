/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.runtime;

import io.quorate.logstore.StorageException;
import io.quorate.node.cluster.metadata.Change;
import io.quorate.node.cluster.metadata.MetadataCodec;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.List;

/**
 * The evidence of users in the registry's log at a node's start. The node applies that log only after it has heard from
 * a leader. Until then its state looks like that of an open cluster.
 */
public enum AccessHistory {
    /** The log is empty, because this node founds the cluster. */
    FOUNDING,
    /** The log is missing, empty or damaged. */
    UNKNOWN,
    NO_USERS,
    USERS;

    private static final int READ_BYTES = 1 << 20;

    /** Reads the entries after the snapshot. Blocks. */
    public static AccessHistory of(GroupLog log, boolean founder) {
        if (log.store().damage().isPresent()) {
            return UNKNOWN;
        }
        long lastIndex = log.store().recovered().terms().lastIndex();
        if (lastIndex == 0) {
            return founder ? FOUNDING : UNKNOWN;
        }
        try {
            long next = log.snapshotEnd().index() + 1;
            while (next <= lastIndex) {
                List<LogEntry> entries = log.store().read(next, lastIndex, READ_BYTES);
                if (entries.stream().anyMatch(AccessHistory::createsUser)) {
                    return USERS;
                }
                next = entries.get(entries.size() - 1).index() + 1;
            }
            return NO_USERS;
        } catch (StorageException | UnreadableLogException unreadable) {
            // The replica handles the fault when it reads the same entries.
            return UNKNOWN;
        }
    }

    private static boolean createsUser(LogEntry entry) {
        return entry.type() == EntryType.COMMAND
                && MetadataCodec.decode(entry.payload()).change() instanceof Change.Access access
                && (access.change().unwrapped() instanceof AccessChange.CreateUser
                        || access.change() instanceof AccessChange.Bootstrap
                        || (access.change() instanceof AccessChange.Copied copied
                                && copied.steps().stream().anyMatch(AccessChange.PutUser.class::isInstance)));
    }
}
