/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a queue get into the registry, and from there to its partitions? Start at {@link
 * io.quorate.node.queues.admin.QueueAdmin}.
 */
@NullMarked
package io.quorate.node.queues.admin;

import org.jspecify.annotations.NullMarked;
