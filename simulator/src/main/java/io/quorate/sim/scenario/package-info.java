/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Which cluster and which faults does a run have? These types are plain data.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code Scenario}: everything that determines a run
 *   <li>{@code SimulationOptions}: the sizes, limits and rates that a seed draws
 *   <li>{@code Fault}, {@code Plot} and {@code Reduction}: the parts of a scenario
 * </ol>
 */
@NullMarked
package io.quorate.sim.scenario;

import org.jspecify.annotations.NullMarked;
