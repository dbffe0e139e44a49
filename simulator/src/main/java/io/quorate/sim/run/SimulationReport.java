/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.run;

import io.quorate.sim.coverage.Sightings;

/**
 * The figures of a run that kept all invariants.
 *
 * @param seed              the seed of the run
 * @param traceHash         hash of all events; the same for the same seed on every JVM
 * @param events            number of simulated events
 * @param virtualMillis     simulated time
 * @param messages          number of messages between nodes
 * @param committedEntries  number of committed entries in all groups
 * @param acknowledged      number of acknowledged batches
 * @param convergenceMillis time from the end of all faults until the cluster had converged
 * @param sightings         the rare states that were reached
 */
public record SimulationReport(
        long seed,
        long traceHash,
        long events,
        long virtualMillis,
        long messages,
        long committedEntries,
        long acknowledged,
        long convergenceMillis,
        Sightings sightings) {}
