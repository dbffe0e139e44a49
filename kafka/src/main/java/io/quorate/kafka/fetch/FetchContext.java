/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.topics.TopicIds;
import io.quorate.node.api.Budget;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.door.Door;
import io.quorate.node.seam.EventLoop;

/**
 * The parts of a node that all its Fetch and ListOffsets requests share.
 *
 * @param zone this node's; empty if it has none
 * @param sessions the heap of all fetch sessions
 */
record FetchContext(
        Door door, EventLoop loop, TopicIds ids, Brokers brokers, Elections elections, String zone, Budget sessions) {
    /** Whether the records of the topic show the time of their append. */
    boolean hasLogAppendTime(String topic) {
        return door.topology()
                .map(known -> known.settingsOf(topic).get(TopicSetting.MESSAGE_TIMESTAMP_TYPE))
                .filter(TopicSetting.TimestampType.LOG_APPEND_TIME::equals)
                .isPresent();
    }

    long nanoTime() {
        return loop.clock().nanoTime();
    }
}
