/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.Admin.TopicInfo;

/**
 * Describes topics for their readers and writers, and waits for the answer. A node that is cut off may not know the
 * newest partitions, and a read of the others would look complete. Any thread but the loop.
 */
public interface TopicDescriptions {
    /** The list of partitions is as fresh as the records from this source. */
    TopicInfo describe(String topic, ReadSource source);

    /** For a user of one partition. The metadata leader is needed only if the node that answers lacks that one. */
    TopicInfo describeWith(String topic, int partition);
}
