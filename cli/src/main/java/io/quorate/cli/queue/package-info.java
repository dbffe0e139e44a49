/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the command manage queues, and work them off?
 *
 * <p>Read {@link io.quorate.cli.queue.QueueVerb} first.
 */
@NullMarked
package io.quorate.cli.queue;

import org.jspecify.annotations.NullMarked;
