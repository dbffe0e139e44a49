/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does one run go from start to end?
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code Simulation}: builds the cluster and runs it with faults
 *   <li>{@code Convergence} and {@code IdleNodeLoss}: the checks after the faults have ended
 *   <li>{@code SimulationReport} and {@code SimulationFailure}: the two outcomes
 *   <li>{@code LargeCluster}: a run of its own, with up to 100 nodes and scripted faults
 * </ol>
 */
@NullMarked
package io.quorate.sim.run;

import org.jspecify.annotations.NullMarked;
