/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Which rules must hold in every run?
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code Invariant}: the rules
 *   <li>{@code Violation} and {@code Verdict}: how a broken rule ends the run
 * </ol>
 */
@NullMarked
package io.quorate.sim.invariant;

import org.jspecify.annotations.NullMarked;
