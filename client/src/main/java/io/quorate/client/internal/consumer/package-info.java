/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a consumer deliver many partitions on one thread?
 *
 * <p>An {@link io.quorate.client.internal.consumer.Assigner} on the client's loop grants
 * {@link io.quorate.client.internal.consumer.Claim}s. Read those two first. On the polling thread,
 * {@link io.quorate.client.internal.consumer.Cursors} gives each claim a
 * {@link io.quorate.client.internal.consumer.Cursor}, and {@link io.quorate.client.internal.consumer.PollingConsumer}
 * serves them in turn. A run with retries, parallel handlers or acknowledgements keeps its unfinished records in one
 * {@link io.quorate.client.internal.consumer.Window} for each partition, and a
 * {@link io.quorate.client.internal.consumer.Dispatcher} takes them to their end.
 */
@NullMarked
package io.quorate.client.internal.consumer;

import org.jspecify.annotations.NullMarked;
