/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.run.SimulationReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Adds up the results of many runs. They arrive as lines of text, because the runs happen in other processes:
 *
 * <pre>
 *   ok     SEED EVENTS VIRTUAL-MILLIS ACKNOWLEDGED CONVERGENCE-MILLIS [STATE=COUNT ...]
 *   failed SEED INVARIANT DETAIL
 *   cpu    NANOSECONDS                                                     CPU time of the process so far
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class SoakTally {
    /** @param detail the first line of the violation's message */
    record Failure(long seed, Invariant invariant, String detail) {}

    private record Seen(long seeds, long times) {
        Seen plus(long more) {
            return new Seen(seeds + 1, times + more);
        }
    }

    private final Map<RareState, Seen> states = new EnumMap<>(RareState.class);
    private final Map<Integer, Long> cpuNanos = new TreeMap<>();
    private final List<Failure> failures = new ArrayList<>();
    private long seeds;
    private long operatorSeeds;
    private long events;
    private long virtualMillis;
    private long acknowledged;
    private long slowestConvergenceMillis;

    static String lineOf(SimulationReport report) {
        StringBuilder line = new StringBuilder(String.format(
                Locale.ROOT,
                "ok 0x%X %d %d %d %d",
                report.seed(),
                report.events(),
                report.virtualMillis(),
                report.acknowledged(),
                report.convergenceMillis()));
        report.sightings()
                .counts()
                .forEach((state, times) ->
                        line.append(' ').append(state).append('=').append(times));
        return line.toString();
    }

    static String lineOf(long seed, Invariant invariant, String message) {
        String detail = message.lines().findFirst().orElse("");
        return String.format(Locale.ROOT, "failed 0x%X %s %s", seed, invariant, detail);
    }

    /**
     * Adds one line of a process's output.
     *
     * @throws IllegalArgumentException if the line has none of the three forms
     */
    void take(int process, String line) {
        String[] words = line.split(" ");
        switch (words[0]) {
            case "ok" -> takeReport(words);
            case "failed" -> {
                seeds++;
                failures.add(new Failure(
                        Long.decode(words[1]), Invariant.valueOf(words[2]), line.substring(line.indexOf(words[2]))));
            }
            case "cpu" -> cpuNanos.put(process, Long.parseLong(words[1]));
            default -> throw new IllegalArgumentException("unknown line from a worker process: " + line);
        }
    }

    private void takeReport(String[] words) {
        seeds++;
        operatorSeeds += OperatorRun.takes(Long.decode(words[1])) ? 1 : 0;
        events += Long.parseLong(words[2]);
        virtualMillis += Long.parseLong(words[3]);
        acknowledged += Long.parseLong(words[4]);
        slowestConvergenceMillis = Math.max(slowestConvergenceMillis, Long.parseLong(words[5]));
        for (int i = 6; i < words.length; i++) {
            String[] sighting = words[i].split("=");
            RareState state = RareState.valueOf(sighting[0]);
            states.put(state, states.getOrDefault(state, new Seen(0, 0)).plus(Long.parseLong(sighting[1])));
        }
    }

    long seeds() {
        return seeds;
    }

    /** The failures, sorted by seed. */
    List<Failure> failures() {
        return failures.stream()
                .sorted((one, other) -> Long.compareUnsigned(one.seed(), other.seed()))
                .toList();
    }

    /** The rare states that were never reached, although enough seeds have run. */
    List<RareState> missing(Soak.Kind kind) {
        List<RareState> missing = new ArrayList<>();
        for (RareState state : RareState.values()) {
            long ofItsKind =
                    kind != Soak.Kind.MIXED ? seeds : state.needsOperator() ? operatorSeeds : seeds - operatorSeeds;
            if (kindOf(state) == kind && ofItsKind >= state.surelyMetBy() && !states.containsKey(state)) {
                missing.add(state);
            }
        }
        return missing;
    }

    private static Soak.Kind kindOf(RareState state) {
        return state.needsLinks() ? Soak.Kind.LINKS : state.needsQueues() ? Soak.Kind.QUEUES : Soak.Kind.MIXED;
    }

    /** The totals, in one line. */
    String summary(Duration wall) {
        double cpuSeconds =
                cpuNanos.values().stream().mapToLong(Long::longValue).sum() / 1e9;
        double virtualHours = virtualMillis / 3.6e6;
        return String.format(
                Locale.ROOT,
                "%d seeds, %d failed; %.2f virtual hours in %d s (%.0f s of CPU: %.0f virtual hours per CPU hour); %d events,"
                        + " %d batches acknowledged, slowest convergence %d ms",
                seeds,
                failures.size(),
                virtualHours,
                wall.toSeconds(),
                cpuSeconds,
                cpuSeconds > 0 ? virtualHours / (cpuSeconds / 3600) : 0,
                events,
                acknowledged,
                slowestConvergenceMillis);
    }

    /** Lists each rare state with the number of seeds that reached it and its total count, rarest first. */
    String table() {
        StringBuilder table = new StringBuilder();
        List<RareState> rarestFirst = new ArrayList<>(List.of(RareState.values()));
        rarestFirst.sort((one, other) -> Long.compare(seenBy(one), seenBy(other)));
        for (RareState state : rarestFirst) {
            Seen seen = states.getOrDefault(state, new Seen(0, 0));
            table.append(String.format(Locale.ROOT, "%9d %12d  %s%n", seen.seeds(), seen.times(), state));
        }
        return String.format(Locale.ROOT, "%9s %12s  rare state%n", "seeds", "times") + table;
    }

    private long seenBy(RareState state) {
        return states.getOrDefault(state, new Seen(0, 0)).seeds();
    }
}
