/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.namespace;

import io.quorate.node.api.TopicSettings;

/**
 * The values that a new topic of a namespace gets where its creator names none.
 *
 * @param partitions 0 for no default
 * @param replicationFactor 0 for no default; may be even
 */
public record TopicDefaults(int partitions, int replicationFactor, TopicSettings.Change settings) {
    public static final TopicDefaults NONE = new TopicDefaults(0, 0, TopicSettings.Change.NONE);
}
