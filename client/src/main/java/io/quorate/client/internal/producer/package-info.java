/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do records get into the log?
 *
 * <p>Read {@link io.quorate.client.internal.producer.BatchingProducer} first, and follow a record: through
 * {@link io.quorate.client.internal.producer.Accumulator}, {@link io.quorate.client.internal.producer.PartitionSender},
 * {@link io.quorate.client.internal.producer.PartitionBacklog} and
 * {@link io.quorate.client.internal.producer.NumberedBatches}. {@link io.quorate.client.internal.producer.Refusals}
 * says why no record gets into the log twice.
 * {@link io.quorate.client.internal.producer.KeylessRecords} and {@link io.quorate.client.internal.producer.KeySpread}
 * can wait.
 */
@NullMarked
package io.quorate.client.internal.producer;

import org.jspecify.annotations.NullMarked;
