/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.Refusal;
import io.quorate.node.replication.disk.Shortage;
import io.quorate.node.replication.group.GroupName;
import java.util.Optional;

/** Limits the bytes that several partitions store together. Event loop only. */
public interface ByteLimits {
    ByteLimits NONE = (partition, sizeBytes) -> Optional.empty();

    /** Counts a batch that is about to be appended, or refuses it. */
    Optional<Refusal> admit(GroupName partition, int sizeBytes);

    /** The same for dead letters. They may exceed a limit, because their records can be deleted only afterwards. */
    default Optional<Refusal> admitLetters(GroupName partition, int sizeBytes) {
        return admit(partition, sizeBytes);
    }

    /** Empty unless the partition is under a limit that is filling up. */
    default Optional<Shortage> shortageOf(GroupName partition) {
        return Optional.empty();
    }
}
