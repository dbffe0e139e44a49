/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.control;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.service.NodeContext;
import java.util.Map;
import java.util.TreeMap;

/**
 * Notices that a compacted copy may have missed a tombstone, and so keeps a value that the source has deleted. The source keeps a
 * tombstone for at least {@code delete.retention.ms}. So a copy is safe as long as it never lags for longer. Event loop only.
 */
final class Tombstones {
    private final NodeContext node;

    /** By the group id of partition 0: later times than the registry has. */
    private final Map<Long, Long> completeMillis = new TreeMap<>();

    Tombstones(NodeContext node) {
        this.node = node;
    }

    /**
     * Call it as soon as a topic has all that the source had at a time.
     *
     * @return the record to store. It is the same unless the registry must learn something
     */
    StoredLinkedTopic onComplete(StoredLinkedTopic topic, long atMillis) {
        TopicSettings settings = node.registry()
                .topic(topic.getTopic())
                .map(TopicState::settings)
                .orElse(TopicSettings.DEFAULT);
        long sinceMillis = Math.max(topic.getCompleteMs(), completeMillis.getOrDefault(topic.getGroupId(), 0L));
        long keptMillis = settings.get(TopicSetting.DELETE_RETENTION_MS);
        if (settings.asksForCompaction() && node.time().millis() - sinceMillis > keptMillis) {
            return topic.toBuilder().setMayLackTombstones(true).build();
        }
        completeMillis.merge(topic.getGroupId(), atMillis, Math::max);
        // The next leader begins with the stored time.
        return !topic.getMayLackTombstones()
                        && atMillis - topic.getCompleteMs() > keptMillis / 4
                        && settings.asksForCompaction()
                ? topic.toBuilder().setCompleteMs(atMillis).build()
                : topic;
    }

    static String warning(StoredLinkedTopic topic) {
        return "topic \"" + topic.getTopic()
                + "\" has lagged for longer than its delete.retention.ms, so it may keep values"
                + " that the source has deleted";
    }
}
