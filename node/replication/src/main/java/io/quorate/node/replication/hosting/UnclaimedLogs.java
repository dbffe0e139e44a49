/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the logs that are on disk although the registry has not asked for their replicas. Such a log is removed once
 * the registry says that this node has left its group. Event loop only.
 */
final class UnclaimedLogs {
    /** @param isLatest see {@link Tenures#end} */
    private record Attempt(int placement, boolean isLatest) {}

    private static final Attempt NOT_TRIED = new Attempt(-1, false);

    private static final Logger LOG = LoggerFactory.getLogger(UnclaimedLogs.class);

    private final NodeId self;
    private final GuardedLoop loop;
    private final DirectoryQueues queues;
    private final GroupDirectories directories;
    private final LongPredicate mayRetry;

    /** By group id: the latest attempt to remove the log. */
    private final SortedMap<Long, Attempt> unclaimed = new TreeMap<>();

    /** The groups whose logs are of a later tenure than a current registry knows. Only a restore leads to that. */
    private final SortedSet<Long> undone = new TreeSet<>();

    /** @param mayRetry false for a group that has got a replica meanwhile, and for all groups once the node stops */
    UnclaimedLogs(
            ReplicaContext context, DirectoryQueues queues, GroupDirectories directories, LongPredicate mayRetry) {
        this.self = context.self();
        this.loop = context.loop();
        this.queues = queues;
        this.directories = directories;
        this.mayRetry = mayRetry;
    }

    void add(long groupId) {
        unclaimed.putIfAbsent(groupId, NOT_TRIED);
    }

    /** Stops tracking a log, without touching its files. */
    void forget(long groupId) {
        unclaimed.remove(groupId);
    }

    List<Long> groups() {
        return List.copyOf(unclaimed.keySet());
    }

    /** Returns the groups whose logs came here in a move that a restore has undone. */
    List<Long> undone() {
        undone.retainAll(unclaimed.keySet());
        return List.copyOf(undone);
    }

    /** Removes the group's log if it is unclaimed, because this node is not a member as of this placement. */
    void leave(long groupId, int placement, boolean isLatest) {
        Attempt tried = unclaimed.get(groupId);
        if (tried != null && (tried.placement() < placement || (isLatest && !tried.isLatest()))) {
            Attempt attempt = new Attempt(placement, isLatest);
            unclaimed.put(groupId, attempt);
            endTenures(groupId, attempt);
        }
    }

    /**
     * Removes what is left of a group that the registry does not have. It must have no open replica.
     *
     * @param isCertain whether this node has seen the deletion; see {@link Tenures#keepIfGivenUp}
     */
    void delete(long groupId, boolean isCertain) {
        loop.offload(
                queues.of(groupId),
                () -> {
                    if (!isCertain) {
                        directories.tenures().keepIfGivenUp(groupId);
                    }
                    directories.tenures().delete(groupId);
                    return groupId;
                },
                removed -> LOG.debug("group {}: directory removed on {}", removed, self),
                fault -> LOG.warn(
                        "group {} on {}: cannot remove the log, will try again at the next start: {}",
                        groupId,
                        self,
                        fault.getMessage()));
    }

    /** The log may survive this: a registry that replays old changes may end an earlier tenure than the log's. */
    private void endTenures(long groupId, Attempt attempt) {
        loop.offload(
                queues.of(groupId),
                () -> directories.tenures().end(groupId, attempt.placement(), attempt.isLatest()),
                ended -> {
                    if (ended && unclaimed.remove(groupId) != null) {
                        LOG.info("group {}: {} has left it", groupId, self);
                    } else if (!ended && attempt.isLatest()) {
                        undone.add(groupId);
                    }
                },
                fault -> {
                    LOG.warn(
                            "group {} on {}: cannot remove the log, will try again: {}",
                            groupId,
                            self,
                            fault.getMessage());
                    loop.schedule(LocalReplicas.TENURE_RETRY_NANOS, () -> {
                        if (mayRetry.test(groupId) && attempt.equals(unclaimed.get(groupId))) {
                            endTenures(groupId, attempt);
                        }
                    });
                });
    }
}
