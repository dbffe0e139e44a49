/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How far is a queue, and why does it stand still?
 *
 * <p>Read {@link io.quorate.node.queues.status.QueueReporter} first, which measures on each leader. {@link
 * io.quorate.node.queues.status.QueueDetails} joins the reports of all nodes.
 */
@NullMarked
package io.quorate.node.queues.status;

import org.jspecify.annotations.NullMarked;
