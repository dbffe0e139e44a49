/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do many workers share the records of a topic, one record at a time?
 *
 * <p>Start with {@link io.quorate.client.queue.Worker}.
 */
@NullMarked
package io.quorate.client.queue;

import org.jspecify.annotations.NullMarked;
