/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.invariant.Violation;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;
import java.io.PrintStream;
import java.util.function.BiFunction;
import java.util.stream.LongStream;

/** One process of a {@link Soak}. It runs seeds and prints the lines that {@link SoakTally} reads. */
public final class SoakWorker {
    private SoakWorker() {}

    /** The arguments are the first seed, the distance between two seeds, the number of seeds, and their {@link Soak.Kind}. */
    public static void main(String[] arguments) {
        long first = Long.decode(arguments[0]);
        int step = Integer.parseInt(arguments[1]);
        int seeds = Integer.parseInt(arguments[2]);
        Soak.Kind kind = Soak.Kind.valueOf(arguments[3]);
        for (int i = 0; i < seeds; i++) {
            long seed = first + (long) i * step;
            if (kind == Soak.Kind.LINKS) {
                run(seed, LinkSeeds::run, System.out);
            } else if (kind == Soak.Kind.QUEUES) {
                run(seed, QueueSeeds::run, System.out);
            } else if (OperatorRun.takes(seed)) {
                runWithOperator(seed, 1, System.out);
            } else {
                run(Scenario.ofSeed(seed), System.out);
            }
        }
    }

    /** Runs consecutive seeds with the given plot instead of the plots that they draw. */
    public static void runWithPlot(long first, int seeds, Plot plot, PrintStream out) {
        for (int i = 0; i < seeds; i++) {
            run(Scenario.ofSeed(first + i, plot), out);
        }
    }

    /** Runs only seeds that draw consumer groups. */
    public static void runWithConsumerGroups(long first, int seeds, PrintStream out) {
        LongStream.iterate(first, seed -> seed + 1)
                .mapToObj(Scenario::ofSeed)
                .filter(Scenario::hasConsumerGroups)
                .limit(seeds)
                .forEach(scenario -> run(scenario, out));
    }

    /** Runs consecutive seeds, and gives each transactions. */
    public static void runWithTransactions(long first, int seeds, PrintStream out) {
        for (long seed = first; seed < first + seeds; seed++) {
            run(Scenario.ofSeed(seed).withTransactions(true), out);
        }
    }

    /** Runs consecutive seeds, all with the operator. */
    public static void runWithOperator(long first, int seeds, PrintStream out) {
        for (long seed = first; seed < first + seeds; seed++) {
            run(seed, OperatorRun::run, out);
        }
    }

    private static void run(long seed, BiFunction<Long, Timeline, SimulationReport> kind, PrintStream out) {
        try {
            out.println(SoakTally.lineOf(kind.apply(seed, new Timeline(false))));
        } catch (Violation violation) {
            out.println(SoakTally.lineOf(seed, violation.invariant(), String.valueOf(violation.getMessage())));
        }
        printCpu(out);
    }

    private static void run(Scenario scenario, PrintStream out) {
        try {
            out.println(SoakTally.lineOf(Simulation.run(scenario, new Timeline(false))));
        } catch (SimulationFailure failure) {
            out.println(SoakTally.lineOf(scenario.seed(), failure.invariant(), failure.detail()));
        }
        printCpu(out);
    }

    private static void printCpu(PrintStream out) {
        ProcessHandle.current().info().totalCpuDuration().ifPresent(cpu -> out.println("cpu " + cpu.toNanos()));
    }
}
