/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.link.Promotion;
import io.quorate.client.link.PromotionStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "promote",
        header = "End the copying for good, and let applications write the topics.",
        description =
                "Stop the applications at the source first, or give --force if it is lost. The verb waits up to --timeout until nothing stands in the way. If it is interrupted, run it again.",
        defaultValueProvider = LinkVerb.LongTimeout.class)
final class PromoteVerb extends ClientVerb {
    @Parameters(paramLabel = "LINK", description = "Its name.")
    private String link = "";

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Only this topic. Repeatable. Default: all of the link.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--dry-run", description = "Only show what stands in the way.")
    private boolean dryRun;

    @Option(
            names = "--accept-differences",
            description = "Also promote topics that are halted, or that may differ from the source.")
    private boolean acceptDifferences;

    @Option(
            names = "--force",
            description = "Promote without the source, which loses the records that are not copied yet.")
    private boolean force;

    @Option(
            names = "--skip",
            paramLabel = "OFFSETS",
            description =
                    "With --force: the offsets that each partition leaves out, so that those of lost records are not given again. Default: a billion.")
    private @Nullable Long skip;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TextOutput output = new TextOutput();

    PromoteVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (skip != null && (!force || skip < 1)) {
            throw CliException.usage(
                    force ? "--skip " + skip + " leaves no hole" : "only a forced promotion skips offsets",
                    "give --force with a --skip above twice the number of records that a partition may lack");
        }
        Promotion promotion = Promotion.ALL
                .withTopics(topics)
                .withDifferencesAccepted(acceptDifferences)
                .withForce(force)
                .withSkippedOffsets(skip == null ? 0 : skip);
        if (!dryRun) {
            destructible();
        }
        try (QuorateClient client = connect(Attempts.requestTimeout(timeout()))) {
            if (dryRun) {
                PromotionStatus preview = client.links().previewPromote(link, promotion);
                risks(preview).forEach(risk -> terminal().error("warning: " + risk));
                return report(preview);
            }
            List<String> price = new ArrayList<>(price(client.links().describe(link)));
            if (force) {
                price.addAll(risks(client.links().previewPromote(link, promotion)));
            }
            confirmation.require(terminal(), price);
            return report(new Attempts(terminal(), timeout())
                    .repeat(
                            () -> client.links().promote(link, promotion),
                            PromotionStatus::done,
                            status -> status.obstacles().isEmpty()
                                    ? List.of("the promotion is decided, and not all partitions take appends yet")
                                    : status.obstacles(),
                            "the promotion may have been decided; run the command again to finish it"));
        }
    }

    private static List<String> risks(PromotionStatus status) {
        return status.risks().stream().map(TextBytes::escaped).toList();
    }

    private List<String> price(LinkInfo info) {
        long count = info.topics().stream()
                .filter(topic -> topics.isEmpty() || topics.contains(topic.name()))
                .filter(topic -> !Verification.isPromoted(topic))
                .count();
        return count == 0
                ? List.of()
                : List.of("this ends the copying of " + Confirmation.count(count, "topic")
                        + " for good; records that the source gets later stay there"
                        + (acceptDifferences ? ", and so do those that a halted topic lacks" : ""));
    }

    private int report(PromotionStatus status) {
        String subject = Confirmation.count(status.topics().size(), "topic") + " of link " + link;
        if (output.isJson()) {
            terminal()
                    .println(Json.write(Json.object(
                            "link",
                            link,
                            "topics",
                            status.topics(),
                            "obstacles",
                            status.obstacles(),
                            "risks",
                            status.risks(),
                            "done",
                            status.done())));
        } else if (status.done()) {
            terminal().println("promoted " + subject + "; applications can write here now");
        } else if (dryRun && status.obstacles().isEmpty()) {
            terminal().println("nothing stands in the way of promoting " + subject + "; nothing was changed");
        } else {
            status.obstacles().forEach(obstacle -> terminal().println("obstacle: " + TextBytes.escaped(obstacle)));
        }
        if (!status.obstacles().isEmpty()) {
            throw CliException.precondition(
                    "NOT_PROMOTED",
                    subject + " cannot be promoted yet, because of "
                            + Confirmation.count(status.obstacles().size(), "obstacle"),
                    "each obstacle names its cure; then run the command again");
        }
        if (!status.done() && !dryRun) {
            throw CliException.unavailable(
                    "DEADLINE_EXCEEDED",
                    "the promotion of " + subject + " is decided, and not all partitions take appends yet",
                    "run the command again to wait for them; quorate cluster status shows which nodes are missing");
        }
        return ExitCode.OK;
    }
}
