/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Do queues keep their promises to workers that crash, freeze, repeat themselves and answer late?
 *
 * <p>{@link io.quorate.sim.queue.QueueClients} has the actors. {@link io.quorate.sim.queue.QueueOracle} demands a reason for each
 * change in a partition's log, and {@link io.quorate.sim.queue.Job} compares the answers to workers with that log.
 */
@NullMarked
package io.quorate.sim.queue;

import org.jspecify.annotations.NullMarked;
