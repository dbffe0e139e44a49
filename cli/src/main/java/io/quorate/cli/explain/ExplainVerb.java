/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.explain;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.QuorateClient;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.ListEventsRequest;
import io.quorate.v1.ListEventsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "explain",
        header = "Explain why a topic is not served, a replica lags, or a group makes no progress.",
        description = {
            "Asks every node for its view and its recent events. Prints each problem with its evidence and its remedy.",
            "Exit code 0 if there is no problem, 3 if there is one, 4 if there is no such topic or group, 6 if no node answers."
        })
public final class ExplainVerb extends ClientVerb {
    /** A running node sends its events in milliseconds. */
    private static final Duration EVENTS_PATIENCE = Duration.ofSeconds(2);

    private static final int RECENT_EVENTS = 1_000;

    @Parameters(arity = "0..1", paramLabel = "TOPIC[/PARTITION]", description = "The topic or partition to explain.")
    private @Nullable String target;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description = "The consumer group to explain, instead of a topic.")
    private @Nullable String group;

    @Mixin
    private final TextOutput output = new TextOutput();

    public ExplainVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (target != null && group == null) {
            PartitionTarget wanted = PartitionTarget.parseWithoutOffset(target);
            return report("topic", wanted.topic(), TopicDiagnosis.of(evidence(), wanted.topic(), wanted.partition()));
        }
        if (group != null && target == null) {
            Evidence evidence = evidence();
            try (QuorateClient client = connect()) {
                return report("group", group, new GroupInquiry(client, evidence, group).explain());
            }
        }
        throw CliException.usage(
                "name either a topic or a group",
                "for example quorate explain orders, or quorate explain --group billing");
    }

    private int report(String kind, String name, List<Explanation> explanations) {
        if (output.isJson()) {
            terminal().println(Json.write(Json.object(kind, name, "explanations", json(explanations))));
        } else {
            explanations.forEach(this::print);
        }
        if (explanations.stream().anyMatch(Explanation::isUnknown)) {
            return ExitCode.NOT_FOUND;
        }
        return explanations.stream().allMatch(Explanation::isWell) ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private Evidence evidence() {
        try (ClusterProbe probe = new ClusterProbe()) {
            Map<Integer, DescribeClusterResponse> answers =
                    probe.answers(bootstrap().addresses(), timeout());
            List<String> addresses = new ArrayList<>();
            for (DescribeClusterResponse answer : answers.values()) {
                answer.getNodesList().stream()
                        .filter(node -> node.getNodeId() == answer.getNodeId())
                        .forEach(node -> addresses.add(node.getClientAddress()));
            }
            // Only events in memory: a node whose disk hangs must be able to answer, too.
            Map<Integer, ListEventsResponse> events = probe.events(
                    addresses,
                    ListEventsRequest.newBuilder()
                            .setRecentOnly(true)
                            .setLimit(RECENT_EVENTS)
                            .build(),
                    EVENTS_PATIENCE);
            return new Evidence(answers, events);
        }
    }

    private void print(Explanation explanation) {
        terminal().println(explanation.sentence() + ".");
        for (Finding finding : explanation.findings()) {
            if (!finding.sentence().equals(explanation.sentence())) {
                terminal().println("");
                terminal().println("  " + mark(finding) + " " + finding.sentence() + ".");
            }
            finding.evidence().forEach(fact -> terminal().println("      · " + fact));
            if (!finding.next().isEmpty()) {
                terminal().println("    → " + finding.next());
            }
        }
        if (!explanation.isWell() && !explanation.history().isEmpty()) {
            terminal().println("");
            terminal().println("  recent events:");
            explanation.history().forEach(event -> terminal().println("      · " + event));
        }
    }

    private static String mark(Finding finding) {
        return switch (finding.severity()) {
            case INFO -> "note:";
            case WARNING -> "warning:";
            case OUTAGE -> "outage:";
        };
    }

    private static List<Object> json(List<Explanation> explanations) {
        List<Object> all = new ArrayList<>();
        for (Explanation explanation : explanations) {
            List<Object> findings = new ArrayList<>();
            for (Finding finding : explanation.findings()) {
                findings.add(Json.object(
                        "cause", kebab(finding.cause()),
                        "severity", kebab(finding.severity()),
                        "sentence", finding.sentence(),
                        "evidence", finding.evidence(),
                        "next", finding.next()));
            }
            all.add(Json.object(
                    "subject", explanation.subject(),
                    "well", explanation.isWell(),
                    "outage", explanation.isOutage(),
                    "sentence", explanation.sentence(),
                    "findings", findings,
                    "history", explanation.history()));
        }
        return all;
    }

    private static String kebab(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
