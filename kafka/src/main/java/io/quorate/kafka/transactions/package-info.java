/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's producers begin and end transactions, and how do its tools see them?
 *
 * <p>Start at {@link io.quorate.kafka.transactions.TransactionApis}.
 */
@NullMarked
package io.quorate.kafka.transactions;

import org.jspecify.annotations.NullMarked;
