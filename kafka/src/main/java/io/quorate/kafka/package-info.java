/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a node speak Kafka's protocol?
 *
 * <p>Start at {@link io.quorate.kafka.KafkaProtocol}.
 */
@NullMarked
package io.quorate.kafka;

import org.jspecify.annotations.NullMarked;
