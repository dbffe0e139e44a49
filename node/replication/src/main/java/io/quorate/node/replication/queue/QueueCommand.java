/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

import java.util.List;

/** A change of a {@link QueueTable}. The leader has decided it, so a command states only the effect. Its rows ascend by offset. */
public sealed interface QueueCommand {
    List<Row> rows();

    /** Lists all queues of the partition. One that keeps its epoch keeps its progress. */
    record Sync(QueueRegistry.Version version, List<QueueCopy> queues) implements QueueCommand {
        @Override
        public List<Row> rows() {
            return List.of();
        }
    }

    /**
     * States all rows from one offset up to another, and moves the cursor there. It usually begins at the cursor. A leader's first
     * one begins at 0, and so restates the queue.
     *
     * @param isLast false if another part follows. The rows beyond this part then stay, and the cursor does not go back
     */
    record Take(String queue, long epoch, long fromOffset, long toOffset, boolean isLast, List<Row> rows)
            implements QueueCommand {}

    /** Replaces or finishes rows below the cursor. */
    record Update(String queue, long epoch, QueueFigures.Totals totals, List<Row> rows) implements QueueCommand {}
}
