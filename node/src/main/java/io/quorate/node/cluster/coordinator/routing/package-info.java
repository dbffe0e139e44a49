/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does any node serve a request about a consumer group? Read
 * {@link io.quorate.node.cluster.coordinator.routing.GroupRequests}, then
 * {@link io.quorate.node.cluster.coordinator.routing.Coordinators} for the way to the coordinator, and
 * {@link io.quorate.node.cluster.coordinator.routing.GroupQuestions} for the questions to other nodes.
 * {@link io.quorate.node.cluster.coordinator.routing.ConsumerGroups} puts the parts together.
 */
@NullMarked
package io.quorate.node.cluster.coordinator.routing;

import org.jspecify.annotations.NullMarked;
