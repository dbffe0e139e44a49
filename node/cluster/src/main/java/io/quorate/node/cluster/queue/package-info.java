/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Which queues exist, where do they start, and how many rows may they have? Start at {@link
 * io.quorate.node.cluster.queue.QueueCatalog}. The progress of a queue is not here: its partitions have it.
 */
@NullMarked
package io.quorate.node.cluster.queue;

import org.jspecify.annotations.NullMarked;
