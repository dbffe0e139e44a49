/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients find, create and delete topics?
 *
 * <p>Start at {@link io.quorate.kafka.topics.TopicApis}. {@code Metadata} describes the cluster. {@code Changes} has the
 * common steps of the requests that change topics. Other packages use {@link io.quorate.kafka.topics.TopicIds} and
 * {@link io.quorate.kafka.topics.Brokers}.
 */
@NullMarked
package io.quorate.kafka.topics;

import org.jspecify.annotations.NullMarked;
