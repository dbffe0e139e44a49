/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

/**
 * The registry's definition of one queue in one partition.
 *
 * @param epoch another one makes the partition forget the queue's progress, and begin at the start
 * @param startGeneration the partition's generation when the start was found. A later break moves the start back; 0: none does
 * @param room how many rows the queue may have here
 * @param grant rises with each change of the room; see {@link QueueRegistry#askForRoom}
 */
public record QueueCopy(
        String queue, long epoch, long startOffset, long startGeneration, int room, long grant, QueueRules rules) {
    /** Each queue has this much room in each of its partitions. */
    public static final int MIN_ROOM = 32;

    /** A leader never asks for more. */
    public static final int MAX_ROOM = 100_000;

    public QueueCopy withRoom(int rows) {
        return new QueueCopy(queue, epoch, startOffset, startGeneration, rows, grant, rules);
    }

    public QueueCopy withStart(long offset) {
        return new QueueCopy(queue, epoch, offset, startGeneration, room, grant, rules);
    }
}
