/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.scenario;

import io.quorate.raft.Prng;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Determines a run: a seed, simplifications, and optionally a script that replaces the random faults. As text:
 *
 * <pre>
 *   # a comment
 *   seed 0x21
 *   without NO_BLACKOUT ONE_TOPIC
 *   plot STRANDED_LEADER
 *   consumer-groups
 *   compaction
 *   transactions
 *   archive
 *   queues
 *   faulty-millis 1800
 *   fault 1234567890 CRASH node=2 down=300 recovery=-1
 *   no-faults                                              an empty script
 * </pre>
 *
 * @param seed         determines everything that the other components leave open
 * @param reductions   the simplifications
 * @param plot         the arranged sequence of faults
 * @param hasConsumerGroups whether consumer groups read the topics
 * @param hasCompaction whether the first topic is compacted
 * @param hasTransactions whether some writers use transactions
 * @param hasArchive whether the nodes have a bucket
 * @param hasQueues whether queues work off the topics; only without a plot
 * @param faultyMillis how long faults last, in virtual time; empty: the seed decides
 * @param faults       the script; empty: the seed decides
 */
public record Scenario(
        long seed,
        Set<Reduction> reductions,
        Plot plot,
        boolean hasConsumerGroups,
        boolean hasCompaction,
        boolean hasTransactions,
        boolean hasArchive,
        boolean hasQueues,
        OptionalInt faultyMillis,
        Optional<List<Fault>> faults) {
    private static final long CONSUMERS_SALT = 0x436F6E73756D65L;
    private static final int CONSUMERS_IN_ONE_RUN_OF = 6;
    private static final long COMPACTION_SALT = 0x436F6D70616374L;
    private static final int COMPACTION_IN_ONE_RUN_OF = 4;
    private static final long TRANSACTIONS_SALT = 0x41746F6D6963L;
    private static final int TRANSACTIONS_IN_ONE_RUN_OF = 3;
    private static final long ARCHIVE_SALT = 0x41726368697665L;
    private static final int ARCHIVE_IN_ONE_RUN_OF = 4;
    private static final long QUEUES_SALT = 0x517565756573L;
    private static final int QUEUES_IN_ONE_RUN_OF = 5;

    public Scenario {
        reductions = reductions.isEmpty() ? EnumSet.noneOf(Reduction.class) : EnumSet.copyOf(reductions);
        faults = faults.map(List::copyOf);
        hasTransactions |= plot.needsTransactions();
        hasArchive |= plot.needsArchive();
        hasQueues &= plot == Plot.NONE;
        hasCompaction |= plot == Plot.NEWEST_BASE_ROTS;
    }

    /** A scenario without a plot, consumer groups, compaction, transactions, archive and queues. */
    public Scenario(long seed, Set<Reduction> reductions, OptionalInt faultyMillis, Optional<List<Fault>> faults) {
        this(seed, reductions, Plot.NONE, false, false, false, false, false, faultyMillis, faults);
    }

    /** A scenario in which the seed decides everything. */
    public static Scenario ofSeed(long seed) {
        return ofSeed(seed, Plot.drawnBy(seed)).withDrawnFeatures();
    }

    /** Lets the seed decide which features the run has. */
    public Scenario withDrawnFeatures() {
        return withConsumerGroups(new Prng(seed ^ CONSUMERS_SALT).nextInt(CONSUMERS_IN_ONE_RUN_OF) == 0)
                .withCompaction(new Prng(seed ^ COMPACTION_SALT).nextInt(COMPACTION_IN_ONE_RUN_OF) == 0)
                .withTransactions(new Prng(seed ^ TRANSACTIONS_SALT).nextInt(TRANSACTIONS_IN_ONE_RUN_OF) == 0)
                .withArchive(new Prng(seed ^ ARCHIVE_SALT).nextInt(ARCHIVE_IN_ONE_RUN_OF) == 0)
                .withQueues(new Prng(seed ^ QUEUES_SALT).nextInt(QUEUES_IN_ONE_RUN_OF) == 0);
    }

    /** A scenario in which the seed decides everything except the plot. It has only the features that the plot needs. */
    public static Scenario ofSeed(long seed, Plot plot) {
        return new Scenario(
                seed,
                EnumSet.noneOf(Reduction.class),
                plot,
                false,
                false,
                false,
                false,
                false,
                OptionalInt.empty(),
                Optional.empty());
    }

    public Scenario with(Reduction reduction) {
        Set<Reduction> more = EnumSet.of(reduction);
        more.addAll(reductions);
        return copy(draft -> draft.reductions = more);
    }

    public Scenario withPlot(Plot other) {
        return copy(draft -> draft.plot = other);
    }

    public Scenario withConsumerGroups(boolean wanted) {
        return copy(draft -> draft.hasConsumerGroups = wanted);
    }

    /** Has no effect with a plot that does not {@linkplain Plot#allowsHoles allow it}. */
    public Scenario withCompaction(boolean wanted) {
        return copy(draft -> draft.hasCompaction = wanted && plot.allowsHoles());
    }

    /** Has no effect with a plot that does not {@linkplain Plot#allowsHoles allow it}. */
    public Scenario withTransactions(boolean wanted) {
        return copy(draft -> draft.hasTransactions = wanted && plot.allowsHoles());
    }

    public Scenario withArchive(boolean wanted) {
        return copy(draft -> draft.hasArchive = wanted);
    }

    public Scenario withQueues(boolean wanted) {
        return copy(draft -> draft.hasQueues = wanted);
    }

    /** The reductions that apply. The clients of a feature take the place of others, so that its runs cost no more. */
    public Set<Reduction> allReductions() {
        return hasConsumerGroups || hasTransactions || hasQueues || plot == Plot.CLOSED_CLUSTER
                ? with(Reduction.ONE_TOPIC).with(Reduction.ONE_PRODUCER).with(Reduction.NO_READERS).reductions
                : hasCompaction || hasArchive || plot == Plot.LOST_ANSWERS
                        ? with(Reduction.ONE_TOPIC).reductions
                        : reductions;
    }

    public Scenario withFaults(List<Fault> scripted) {
        return copy(draft -> draft.faults = Optional.of(scripted));
    }

    public Scenario withFaultyMillis(int millis) {
        return copy(draft -> draft.faultyMillis = OptionalInt.of(millis));
    }

    /**
     * Reads the output of {@link #toText}.
     *
     * @throws IllegalArgumentException if a line is not recognised
     */
    public static Scenario parse(String text) {
        Scenario scenario = ofSeed(0, Plot.NONE);
        List<Fault> scripted = new ArrayList<>();
        boolean isScripted = false;
        for (String line : text.lines().map(String::strip).toList()) {
            String[] words = line.split("\\s+", 2);
            switch (words[0]) {
                case "", "#" -> {}
                case "seed" ->
                    scenario = new Scenario(
                            Long.decode(words[1]),
                            scenario.reductions,
                            scenario.plot,
                            scenario.hasConsumerGroups,
                            scenario.hasCompaction,
                            scenario.hasTransactions,
                            scenario.hasArchive,
                            scenario.hasQueues,
                            scenario.faultyMillis,
                            scenario.faults);
                case "without" -> {
                    for (String name : words[1].split("\\s+")) {
                        scenario = scenario.with(Reduction.valueOf(name));
                    }
                }
                case "plot" -> scenario = scenario.withPlot(Plot.valueOf(words[1]));
                case "consumer-groups" -> scenario = scenario.withConsumerGroups(true);
                case "compaction" -> scenario = scenario.withCompaction(true);
                case "transactions" -> scenario = scenario.withTransactions(true);
                case "archive" -> scenario = scenario.withArchive(true);
                case "queues" -> scenario = scenario.withQueues(true);
                case "faulty-millis" -> scenario = scenario.withFaultyMillis(Integer.parseInt(words[1]));
                case "fault" -> {
                    isScripted = true;
                    scripted.add(Fault.parse(words[1]));
                }
                case "no-faults" -> isScripted = true;
                default -> throw new IllegalArgumentException("unknown line in a scenario: " + line);
            }
        }
        return isScripted ? scenario.withFaults(scripted) : scenario;
    }

    public String toText() {
        StringBuilder text = new StringBuilder("seed 0x" + Long.toHexString(seed) + "\n");
        if (!reductions.isEmpty()) {
            text.append("without");
            reductions.forEach(reduction -> text.append(' ').append(reduction));
            text.append('\n');
        }
        if (plot != Plot.NONE) {
            text.append("plot ").append(plot).append('\n');
        }
        if (hasConsumerGroups) {
            text.append("consumer-groups\n");
        }
        if (hasCompaction) {
            text.append("compaction\n");
        }
        if (hasTransactions) {
            text.append("transactions\n");
        }
        if (hasArchive) {
            text.append("archive\n");
        }
        if (hasQueues) {
            text.append("queues\n");
        }
        faultyMillis.ifPresent(
                millis -> text.append("faulty-millis ").append(millis).append('\n'));
        faults.ifPresent(list -> {
            if (list.isEmpty()) {
                text.append("no-faults\n");
            }
            list.forEach(fault -> text.append("fault ").append(fault).append('\n'));
        });
        return text.toString();
    }

    private Scenario copy(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new Scenario(
                seed,
                draft.reductions,
                draft.plot,
                draft.hasConsumerGroups,
                draft.hasCompaction,
                draft.hasTransactions,
                draft.hasArchive,
                draft.hasQueues,
                draft.faultyMillis,
                draft.faults);
    }

    /** The values that a copy may change. */
    private final class Draft {
        Set<Reduction> reductions = reductions();
        Plot plot = plot();
        boolean hasConsumerGroups = hasConsumerGroups();
        boolean hasCompaction = hasCompaction();
        boolean hasTransactions = hasTransactions();
        boolean hasArchive = hasArchive();
        boolean hasQueues = hasQueues();
        OptionalInt faultyMillis = faultyMillis();
        Optional<List<Fault>> faults = faults();
    }
}
