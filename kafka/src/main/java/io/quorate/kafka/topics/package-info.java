/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients find, create and delete topics?
 *
 * <p>Start at {@link io.quorate.kafka.topics.TopicApis}.
 */
@NullMarked
package io.quorate.kafka.topics;

import org.jspecify.annotations.NullMarked;
