/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Which node does a client ask?
 *
 * <p>Read {@link io.quorate.client.internal.route.Cluster} first, which holds everything that is known. Then
 * {@link io.quorate.client.internal.route.TopicLookup}, which asks for leaders, and
 * {@link io.quorate.client.internal.route.PartitionRoute}, which leads each user to a node. The watches notice when a
 * silent node should be left. {@link io.quorate.client.internal.route.Call} repeats every request that has one answer.
 */
@NullMarked
package io.quorate.client.internal.route;

import org.jspecify.annotations.NullMarked;
