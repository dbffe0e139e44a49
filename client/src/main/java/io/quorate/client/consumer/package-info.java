/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an application process whole topics, alone or in a group?
 *
 * <p>Read {@link io.quorate.client.consumer.Consumer} first, then {@link io.quorate.client.consumer.GroupConsumer} and
 * {@link io.quorate.client.consumer.ConsumerConfig}. {@link io.quorate.client.consumer.IdempotentHandler} gives each
 * record its effect exactly once. {@link io.quorate.client.consumer.Groups} inspects and changes groups from outside.
 * The guide is docs/guides/consumers.md.
 */
@NullMarked
package io.quorate.client.consumer;

import org.jspecify.annotations.NullMarked;
