/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do the bytes of a Kafka client become requests?
 *
 * <p>Start at {@link io.quorate.kafka.wire.Connection}.
 */
@NullMarked
package io.quorate.kafka.wire;

import org.jspecify.annotations.NullMarked;
