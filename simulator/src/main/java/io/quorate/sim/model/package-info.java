/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Which steps does Raft allow? The model follows each group from outside and rejects every other step.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code GroupModel}: the allowed steps
 *   <li>{@code ModelMember} and {@code ModelLog}: the state of one member
 *   <li>{@code Ballots} and {@code ChosenLog}: elections and commits
 *   <li>{@code RestartRule} and {@code DurableImages}: the state after a crash
 * </ol>
 */
@NullMarked
package io.quorate.sim.model;

import org.jspecify.annotations.NullMarked;
