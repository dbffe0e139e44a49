/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients write records?
 *
 * <p>Start at {@link io.quorate.kafka.records.ProduceApis}.
 */
@NullMarked
package io.quorate.kafka.records;

import org.jspecify.annotations.NullMarked;
