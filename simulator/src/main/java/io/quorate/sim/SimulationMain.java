/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import io.quorate.sim.fault.ElectionStorm;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.soak.LinkSeeds;
import io.quorate.sim.soak.QueueSeeds;
import io.quorate.sim.soak.Replay;
import io.quorate.sim.soak.Soak;
import io.quorate.sim.soak.SoakWorker;
import io.quorate.wire.text.FileKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Runs simulations from a shell.
 *
 * <pre>
 *   SEED ...              runs these seeds, decimal or 0x…, and prints a report of each
 *   minimise SEED [FILE]  shortens a failing seed or scenario file, prints its timeline
 *                         and writes the result to FILE
 *   replay FILE           runs a scenario and prints its timeline if it fails
 *   plot PLOT FIRST SEEDS runs SEEDS seeds from FIRST on, all with this plot
 *   groups FIRST SEEDS    runs the next SEEDS seeds from FIRST on that have consumer groups
 *   transactions FIRST SEEDS
 *                         runs SEEDS seeds from FIRST on, all with transactions
 *   operator SEED         runs a seed with the operator, and prints its timeline
 *   operator FIRST SEEDS  runs SEEDS seeds from FIRST on, all with the operator
 *   storm SEED GROUPS     makes this many groups elect leaders at once, on slow disks
 *   soak SEEDS [FIRST [PROCESSES [DIRECTORY]]]
 *                         runs SEEDS seeds in several processes; exits with 1 if a seed failed
 *                         or an expected rare state was not reached
 *   queue-soak ...        the same, with seeds that all have queues
 *   queues SEED           runs a seed of that soak, and prints its timeline
 *   link-soak ...         the same, with seeds that all have a link
 *   links SEED            runs a seed of that soak, and prints its timeline
 * </pre>
 */
public final class SimulationMain {

    private SimulationMain() {}

    /** A list of seeds stops at the first {@link SimulationFailure}, with its stack trace. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        switch (arguments[0]) {
            case "minimise" -> {
                String text = Replay.minimise(ofSeedOrFile(arguments[1]));
                if (arguments.length > 2) {
                    Files.writeString(Path.of(arguments[2]), text);
                }
            }
            case "replay" ->
                System.out.println(Replay.describe(Scenario.parse(Files.readString(Path.of(arguments[1])))));
            case "plot" -> {
                Plot plot = Plot.valueOf(arguments[1]);
                SoakWorker.runWithPlot(Long.decode(arguments[2]), Integer.parseInt(arguments[3]), plot, System.out);
            }
            case "groups" ->
                SoakWorker.runWithConsumerGroups(Long.decode(arguments[1]), Integer.parseInt(arguments[2]), System.out);
            case "transactions" ->
                SoakWorker.runWithTransactions(Long.decode(arguments[1]), Integer.parseInt(arguments[2]), System.out);
            case "operator" -> {
                if (arguments.length > 2) {
                    SoakWorker.runWithOperator(Long.decode(arguments[1]), Integer.parseInt(arguments[2]), System.out);
                } else {
                    System.out.println(OperatorRun.describe(Long.decode(arguments[1])));
                }
            }
            case "storm" ->
                System.out.println(ElectionStorm.run(Long.decode(arguments[1]), Integer.parseInt(arguments[2])));
            case "queues" -> System.out.println(QueueSeeds.describe(Long.decode(arguments[1])));
            case "links" -> System.out.println(LinkSeeds.describe(Long.decode(arguments[1])));
            case "soak", "queue-soak", "link-soak" -> {
                Soak.Options options = new Soak.Options(
                        Integer.parseInt(arguments[1]),
                        arguments.length > 2 ? Long.decode(arguments[2]) : 1,
                        arguments.length > 3
                                ? Integer.parseInt(arguments[3])
                                : Runtime.getRuntime().availableProcessors(),
                        Path.of(arguments.length > 4 ? arguments[4] : "soak"),
                        switch (arguments[0]) {
                            case "queue-soak" -> Soak.Kind.QUEUES;
                            case "link-soak" -> Soak.Kind.LINKS;
                            default -> Soak.Kind.MIXED;
                        });
                System.exit(Soak.run(options, System.out) ? 0 : 1);
            }

            default -> {
                for (String seed : arguments) {
                    System.out.println(Simulation.run(Long.decode(seed)));
                }
            }
        }
    }

    private static Scenario ofSeedOrFile(String argument) throws IOException {
        Path file = Path.of(argument);
        return FileKind.exists(file) ? Scenario.parse(Files.readString(file)) : Scenario.ofSeed(Long.decode(argument));
    }
}
