/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Which rare states has a run reached? The counts show whether the faults really test the difficult cases.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code RareState} and {@code Sightings}: the states and their counts
 *   <li>{@code RareStateWatch} and {@code GroupWatch}: detect the states of replication
 * </ol>
 */
@NullMarked
package io.quorate.sim.coverage;

import org.jspecify.annotations.NullMarked;
