/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.service;

import io.quorate.internal.v1.StoredRestore;
import io.quorate.node.cluster.metadata.Change;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.Origin;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** A service that keeps copies of the logs. The node asks it before records go, and when they come back. Event loop only. */
public interface Backups {
    /** Answers with the index up to which a group's log is copied; 0 if that is not known. */
    void findArchivedIndex(GroupName group, long wantedIndex, LongConsumer answer);

    /**
     * Copies all that a topic has acknowledged, if that takes only a moment.
     *
     * @param groupId the expected group id of partition 0; 0 matches any
     * @param delete gets a change with the group id. After the wait, the name may be that of another topic
     */
    void beforeDeletion(String topic, long groupId, Consumer<Change.DeleteTopic> delete);

    /**
     * Returns where the logs of a restored topic begin, by group id; empty while its replicas must wait.
     *
     * @param onNews runs when the caller should ask again
     */
    Optional<Map<Long, Origin>> originsOf(TopicState topic, StoredRestore restore, Runnable onNews);
}
