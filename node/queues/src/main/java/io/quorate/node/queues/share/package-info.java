/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's share consumers work on a queue?
 *
 * <p>Start at {@link io.quorate.node.queues.share.ShareApi}, and go on to {@link io.quorate.node.queues.share.ShareSession}.
 */
@NullMarked
package io.quorate.node.queues.share;

import org.jspecify.annotations.NullMarked;
