/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does a leader coordinate its consumer groups? Read
 * {@link io.quorate.node.cluster.coordinator.GroupCoordinatorType}, then
 * {@link io.quorate.node.cluster.coordinator.Coordinator}, {@link io.quorate.node.cluster.coordinator.MemberSession}
 * for the leases, and {@link io.quorate.node.cluster.coordinator.AssignmentPlan} for the way of a partition to its next
 * owner. {@link io.quorate.node.cluster.coordinator.LiveClassicGroup} drives the groups of Kafka's classic protocol.
 */
@NullMarked
package io.quorate.node.cluster.coordinator;

import org.jspecify.annotations.NullMarked;
