/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.RecoveryPlan;
import io.quorate.internal.v1.SurveyedLog;
import io.quorate.internal.v1.SurvivorReport;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Lets a cluster go on without a majority, at an operator's word. It works on stopped nodes, because a node that
 * restarts without a majority does not know its topics. All steps block. They throw {@link StorageException} if a
 * directory is in use or cannot be read, and {@link RecoveryRefusedException} if their input does not fit.
 */
public final class Recovery {
    /** The limit for a text with reports or a plan. */
    public static final int MAX_TEXT_BYTES = Document.MAX_BYTES;

    private Recovery() {}

    /**
     * The result of {@link #inspect}.
     *
     * @param summary for people
     * @param line for {@link #plan}
     */
    public record Report(List<String> summary, String line) {}

    /** The operator's choice between a partition's intact log and a longer one that is damaged. */
    public enum Keep {
        INTACT,
        LONGER
    }

    /** Reads every log of a survivor, and changes nothing. Returns empty if the path is no data directory. */
    public static Optional<Report> inspect(Disk disk, Path directory) {
        return StoppedNode.open(disk, directory).map(opened -> {
            try (StoppedNode node = opened) {
                node.plan().checkNoneUnfinished();
                SurvivorReport report = Survey.of(node);
                return new Report(summaryOf(node, report), Document.REPORT.line(report.toByteArray()));
            }
        });
    }

    private static List<String> summaryOf(StoppedNode node, SurvivorReport report) {
        List<String> lines = new ArrayList<>();
        lines.add("node " + report.getNode().getNodeId() + " of cluster '" + report.getClusterId() + "': "
                + (report.hasRegistry() ? "the registry" : "no usable registry") + ", and the logs of "
                + report.getLogsList().stream()
                        .mapToLong(SurveyedLog::getGroupId)
                        .filter(groupId -> groupId != Survey.REGISTRY)
                        .distinct()
                        .count()
                + " partitions");
        report.getLogsList().stream()
                .filter(log -> !log.getDamage().isEmpty())
                .forEach(log -> lines.add("group " + log.getGroupId() + " is damaged: " + log.getDamage()));
        node.logsSetAside().stream()
                .findFirst()
                .ifPresent(log -> lines.add("warning: a plan uses a log in " + log.getParent()
                        + " only if it is intact and the newest, and the others may have records that no other log has; for example, "
                        + DirectoryAdvice.dumpSetAside(log) + " prints those of one"));
        return lines;
    }

    /**
     * @param reports a text with the line of each survivor
     * @param gone all other nodes of the cluster
     * @param random any number; it tells this recovery from all others
     */
    public static Plan plan(String reports, Set<Integer> gone, long random, long nowMillis) {
        return plan(new Reports().add(reports), gone, partition -> Optional.empty(), random, nowMillis);
    }

    /**
     * The same for at least one report that is read already.
     *
     * @param choices gets a name such as {@code orders/0}, if that partition needs a choice. There is no plan without it
     */
    public static Plan plan(
            Reports reports, Set<Integer> gone, Function<String, Optional<Keep>> choices, long random, long nowMillis) {
        return new Plan(new Planner(reports, choices).plan(gone, random | 1, nowMillis));
    }

    /**
     * Changes one survivor's directory. After a failure or a crash it can be repeated, also without the plan.
     *
     * @param plan empty to finish an interrupted run
     * @return a sentence about the result; empty if the path is no data directory
     */
    public static Optional<String> apply(Disk disk, Path directory, Optional<Plan> plan, long nowMillis) {
        return StoppedNode.open(disk, directory).map(opened -> {
            try (StoppedNode node = opened) {
                return "node " + node.id().value()
                        + (apply(node, plan.map(Plan::message), nowMillis) ? " is recovered" : " was recovered already")
                        + "; start it when the plan is applied to all survivors";
            }
        });
    }

    /** Returns false if nothing was left to do. */
    private static boolean apply(StoppedNode node, Optional<RecoveryPlan> given, long nowMillis) {
        Optional<RecoveryPlan> begun = node.plan().read();
        if (begun.filter(RecoveryPlan::hasRestore).isPresent()) {
            node.plan().checkNoneUnfinished();
        }
        if (begun.isPresent()) {
            if (given.isPresent()
                    && given.get().getLife().getId() != begun.get().getLife().getId()) {
                throw new RecoveryRefusedException(
                        "another plan was begun on this directory",
                        "finish that with `quorate recover apply " + DirectoryAdvice.word(node.root())
                                + "`; then inspect all survivors again if you need a new plan");
            }
            new PlanExecution(node, begun.get()).run();
            return true;
        }
        RecoveryPlan plan = given.orElseThrow(() -> new RecoveryRefusedException(
                "no recovery is unfinished on this directory",
                "give the plan with --plan; that is safe even if it was applied already"));
        PlanExecution execution = new PlanExecution(node, asOf(plan, nowMillis));
        if (node.life().read().getLife().getId() == plan.getLife().getId()) {
            return false;
        }
        execution.checkUnchanged();
        execution.run();
        return true;
    }

    /** A plan may be applied again later, to a snapshot of the same directory. That is another break. */
    private static RecoveryPlan asOf(RecoveryPlan plan, long nowMillis) {
        RecoveryPlan.Builder now = plan.toBuilder();
        now.getLifeBuilder()
                .setGeneration(Breaks.postponed(
                        plan.getLife().getGeneration(), plan.getLife().getSinceMs(), nowMillis));
        return now.build();
    }
}
