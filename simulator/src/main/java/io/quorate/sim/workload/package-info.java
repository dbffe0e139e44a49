/* SPDX-License-Identifier: Apache-2.0 */

/**
 * What do clients and operators do? Each of them also checks the answers that it gets.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code Workload}: starts and stops them
 *   <li>{@code Clients} and {@code ClientPort}: how they reach a node
 *   <li>{@code SimulatedProducer} and {@code SimulatedReader}, then the other writers and readers
 *   <li>{@code TopicChurn}, {@code NodeChurn}, {@code Mover} and {@code Trimmer}: the operators
 * </ol>
 */
@NullMarked
package io.quorate.sim.workload;

import org.jspecify.annotations.NullMarked;
