/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How are failing seeds found and shortened?
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code Soak}, {@code SoakWorker} and {@code SoakTally}: run many seeds and add up the results
 *   <li>{@code Minimiser} and {@code Replay}: shorten a failing run and show it
 * </ol>
 */
@NullMarked
package io.quorate.sim.soak;

import org.jspecify.annotations.NullMarked;
