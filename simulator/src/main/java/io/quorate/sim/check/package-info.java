/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Does the cluster keep the invariants? The checkers see every message, applied entry and answer to a client.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code ClusterChecker}: passes each event to the other checkers and the model
 *   <li>{@code WireChecker}: messages between nodes
 *   <li>{@code GroupOracle}: applied entries
 *   <li>{@code ClientHistory} and {@code ReadChecker}: answers to writers and readers
 *   <li>{@code LostDisks} and {@code AcceptedLosses}: the rules after data was lost
 * </ol>
 */
@NullMarked
package io.quorate.sim.check;

import org.jspecify.annotations.NullMarked;
