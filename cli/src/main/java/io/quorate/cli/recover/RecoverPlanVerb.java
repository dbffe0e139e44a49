/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.recover;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.cluster.recovery.Recovery;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.cluster.recovery.Reports;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "plan",
        header = "Print a plan from the reports of all survivors.",
        description = {
            "It says of the registry and of each partition what may be lost. It changes nothing.",
            "Each node must have a report or be named in --gone. A file may have 256 MiB, so in a large cluster give each"
                    + " report its own.",
            "A log that may lack records from an offset has all acknowledged ones before it. It keeps its later records"
                    + " too, though some of them may never have been acknowledged.",
            "If a partition has an intact log and a longer one that is damaged, you must choose one.",
            "There is no plan unless a survivor has an intact registry. Restore a backup then, or save the records with"
                    + " quorate log dump."
        })
final class RecoverPlanVerb extends RecoveryStep {
    @Parameters(paramLabel = "REPORT", arity = "1..*", description = "Files with reports; - is standard input.")
    private List<Path> reports = new ArrayList<>();

    @Option(
            names = "--gone",
            paramLabel = "NODE",
            split = ",",
            description = "The nodes whose disks are lost for good, such as 2,3.")
    private List<Integer> gone = new ArrayList<>();

    @Option(
            names = "--keep-intact",
            paramLabel = "TOPIC/PARTITION",
            split = ",",
            description = "Keep the intact log of these partitions, and give up the later records of the damaged one.")
    private List<String> keepIntact = new ArrayList<>();

    @Option(
            names = "--keep-longer",
            paramLabel = "TOPIC/PARTITION",
            split = ",",
            description = "Keep the longer log of these partitions, and give up its damaged records.")
    private List<String> keepLonger = new ArrayList<>();

    RecoverPlanVerb(CliContext context) {
        super(context);
    }

    @Override
    void run() throws IOException {
        Map<String, Recovery.Keep> choices = new TreeMap<>();
        keepIntact.forEach(partition -> choices.put(partition, Recovery.Keep.INTACT));
        for (String partition : keepLonger) {
            if (choices.put(partition, Recovery.Keep.LONGER) == Recovery.Keep.INTACT) {
                throw CliException.usage("--keep-intact and --keep-longer both name " + partition, "choose one");
            }
        }
        Set<String> asked = new TreeSet<>();
        try {
            Plan plan = Recovery.plan(
                    readReports(),
                    new TreeSet<>(gone),
                    partition -> {
                        asked.add(partition);
                        return Optional.ofNullable(choices.get(partition));
                    },
                    new SecureRandom().nextLong(),
                    System.currentTimeMillis());
            checkAsked(choices.keySet(), asked);
            print(plan.describe(), plan.line());
        } catch (RecoveryRefusedException refusal) {
            if (!asked.isEmpty()) {
                checkAsked(choices.keySet(), asked);
            }
            throw refusal;
        }
    }

    private static void checkAsked(Set<String> named, Set<String> asked) {
        List<String> needless =
                named.stream().filter(name -> !asked.contains(name)).toList();
        if (!needless.isEmpty()) {
            throw CliException.usage(
                    "there is no choice of logs for " + String.join(", ", needless),
                    "without --keep-intact and --keep-longer, the command names the partitions that have one");
        }
    }

    private Reports readReports() throws IOException {
        try {
            Reports all = new Reports();
            for (Path file : reports) {
                all.add(read(file));
            }
            return all;
        } catch (NoSuchFileException missing) {
            String name = String.valueOf(Path.of(missing.getFile()).getFileName());
            if (gone.isEmpty() || !name.matches("[0-9][0-9,]*")) {
                throw missing;
            }
            throw CliException.usage(
                    "there is no report " + name,
                    "if that is a node, join the nodes of --gone with commas and without spaces");
        }
    }
}
