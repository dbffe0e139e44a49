/* SPDX-License-Identifier: Apache-2.0 */

/**
 * What fails, and when? Choosing a fault is separate from carrying it out, so that a script can repeat the faults of a
 * run.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code FaultInjector}: chooses random faults
 *   <li>{@code PlotFaults}: chooses the faults of a plot
 *   <li>{@code FaultActor}: carries faults out
 *   <li>{@code DiskReplacement}, {@code Backups} and {@code SharedDamage}: faults that need an operator
 * </ol>
 */
@NullMarked
package io.quorate.sim.fault;

import org.jspecify.annotations.NullMarked;
