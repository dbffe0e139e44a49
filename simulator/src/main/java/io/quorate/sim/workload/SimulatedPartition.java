/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.TopicPartition;

/**
 * A partition that a client knows to exist.
 *
 * @param name includes the group id, so that it never refers to another topic of the same name
 */
public record SimulatedPartition(TopicPartition name) {
    public long groupId() {
        return name.groupId();
    }
}
