/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.group.GroupName;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts what the plan of a restore keeps, and refuses the plan before the heap is full. The sizes are those of the objects on a
 * JVM with 64 bits, rounded up. Any thread.
 */
public final class PlanMemory {
    /** Each log, before its objects and entries. */
    static final int GROUP_BYTES = 4 << 10;

    /** An object in a list, a pack in a manifest, or a transaction or a staged offset near a cut. */
    static final int ROW_BYTES = 320;

    /** An entry to which a cut may move. */
    static final int ENTRY_BYTES = 96;

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    public PlanMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** For a trial that is dropped before the next one begins. */
    PlanMemory rest() {
        return new PlanMemory(limitBytes - usedBytes.get());
    }

    /** @param bytes negative to give some back */
    void take(GroupName group, long bytes) {
        if (usedBytes.addAndGet(bytes) > limitBytes) {
            throw new RecoveryRefusedException(
                    "the plan of this restore has reached its limit of " + (limitBytes >> 10) + " KiB of memory at "
                            + group.label(),
                    "the limit is a part of the heap: raise -Xmx in QUORATE_JAVA_OPTS, for `quorate archive` or, to restore a topic, for the nodes");
        }
    }
}
