/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.control;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.api.Result;
import java.util.List;

/** Repeats the {@link QueueSync} of a link. It runs beside the {@link Rounds}, so that neither delays the other. Event loop only. */
final class QueueRounds {
    private static final long LOOK_MILLIS = 1_000;
    private static final long RETRY_MILLIS = 5_000;
    private static final long SYNC_MILLIS = 30_000;

    private final LinkLeader leader;

    /** The group ids of the topics at the last sync. */
    private List<Long> synced = List.of();

    private long leftMillis;
    private boolean hasFailed;

    QueueRounds(LinkLeader leader) {
        this.leader = leader;
    }

    void begin() {
        List<StoredLinkedTopic> topics = leader.copiedTopics();
        List<Long> ids = topics.stream().map(StoredLinkedTopic::getGroupId).toList();
        leftMillis -= LOOK_MILLIS;
        if (leftMillis > 0 && ids.equals(synced)) {
            leader.after(LOOK_MILLIS, this::begin);
            return;
        }
        synced = ids;
        leader.syncQueues(topics, result -> {
            boolean isDone = result instanceof Result.Ok<QueueSync.Outcome> found
                    && found.value().missing().isEmpty();
            // A new partition has no leader for a moment, which is no trouble.
            if (isDone || hasFailed) {
                leader.status().onQueues(result);
            }
            hasFailed = !isDone;
            leftMillis = isDone ? SYNC_MILLIS : RETRY_MILLIS;
            leader.after(LOOK_MILLIS, this::begin);
        });
    }
}
