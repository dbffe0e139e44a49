/* SPDX-License-Identifier: Apache-2.0 */

/**
 * In which order do events happen? One queue of events replaces all threads and clocks.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code VirtualTime}: the queue
 *   <li>{@code VirtualLoop}, {@code VirtualExecutor} and {@code NodeClock}: the threads and clocks of one node
 *   <li>{@code TraceHash} and {@code Timeline}: the record of a run, as a number and as text
 * </ol>
 */
@NullMarked
package io.quorate.sim.time;

import org.jspecify.annotations.NullMarked;
