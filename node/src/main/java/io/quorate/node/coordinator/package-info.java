/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does a leader coordinate its consumer groups? Read {@link io.quorate.node.coordinator.CoordinatorReplica}, then
 * {@link io.quorate.node.coordinator.Coordinator}, {@link io.quorate.node.coordinator.MemberSession} for the leases, and
 * {@link io.quorate.node.coordinator.AssignmentPlan} for the way of a partition to its next owner.
 */
@NullMarked
package io.quorate.node.coordinator;

import org.jspecify.annotations.NullMarked;
