/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Does a whole cluster keep its guarantees under faults? The simulator runs real nodes in one thread on virtual time,
 * and a seed determines the run. {@code SimulationMain} is its command line.
 *
 * <p>Start reading at {@code run.Simulation}. Each package uses only packages before it in this list:
 *
 * <ol>
 *   <li>{@code time}: in which order do events happen?
 *   <li>{@code scenario}: which cluster and which faults does a run have?
 *   <li>{@code invariant}: which rules must hold in every run?
 *   <li>{@code model}: which steps does Raft allow?
 *   <li>{@code check}: does the cluster keep the invariants?
 *   <li>{@code coverage}: which rare states has a run reached?
 *   <li>{@code machine}: how does a real node run on a simulated machine?
 *   <li>{@code workload}: what do clients and operators do?
 *   <li>{@code consumer}: do consumer groups keep their promises?
 *   <li>{@code user}: does a closed cluster keep its promises?
 *   <li>{@code archive}: does the archive keep its promises?
 *   <li>{@code table}: does a compacted topic keep its promises?
 *   <li>{@code transaction}: do transactions keep their promises?
 *   <li>{@code fault}: what fails, and when?
 *   <li>{@code run}: how does one run go from start to end?
 *   <li>{@code link}: do links keep their promises?
 *   <li>{@code soak}: how are failing seeds found and shortened?
 * </ol>
 */
@NullMarked
package io.quorate.sim;

import org.jspecify.annotations.NullMarked;
