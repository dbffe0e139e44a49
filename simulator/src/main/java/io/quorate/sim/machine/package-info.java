/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does a real node run on a simulated machine?
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code SimulatedNode}: starts, pauses and crashes the process
 *   <li>{@code MachineDisk} and {@code SimulatedNetwork}: its disk and its connections
 *   <li>{@code NodeObserver}: reports its events to the checkers
 * </ol>
 */
@NullMarked
package io.quorate.sim.machine;

import org.jspecify.annotations.NullMarked;
