/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the command read a link's source with Kafka's ordinary clients?
 *
 * <p>Start with {@link io.quorate.kafka.proof.KafkaSourceReader}.
 */
@NullMarked
package io.quorate.kafka.proof;

import org.jspecify.annotations.NullMarked;
