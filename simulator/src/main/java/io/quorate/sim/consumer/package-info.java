/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Do consumer groups keep their promises? The checkers see only requests and answers, never the coordinator's state.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code ConsumerGroups}: starts and stops the actors
 *   <li>{@code SimulatedMember}, {@code MemberPool} and {@code GroupOperator}: the actors
 *   <li>{@code OwnerChecker}, {@code OffsetChecker} and {@code GroupSettling}: the checkers
 *   <li>{@code ClassicGroup}, {@code ClassicMember} and {@code GenerationChecker}: the same for a classic group
 *   <li>{@code HeartbeatGroup} and {@code HeartbeatMember}: the actors of a KIP-848 group
 * </ol>
 */
@NullMarked
package io.quorate.sim.consumer;

import org.jspecify.annotations.NullMarked;
