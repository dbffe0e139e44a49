/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients read records?
 *
 * <p>Start at {@code Fetcher}.
 */
@NullMarked
package io.quorate.kafka.fetch;

import org.jspecify.annotations.NullMarked;
