/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Pause;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.link.Links;
import io.quorate.client.link.Promotion;
import io.quorate.client.link.PromotionStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "promote",
        header = "End the copying for good, and let applications write the topics.",
        description =
                "Stop the applications at the source first. The verb waits up to --timeout until nothing stands in the way. If it is interrupted, run it again.",
        defaultValueProvider = LinkVerb.LongTimeout.class)
final class PromoteVerb extends ClientVerb {
    private static final long PAUSE_MILLIS = 250;
    /** The client repeats a request silently, so one request does not get all of --timeout. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    /** The numbers in an obstacle change with each answer, which would flood the terminal. */
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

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

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TextOutput output = new TextOutput();

    private List<String> shown = List.of();
    private long shownNanos;

    PromoteVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Promotion promotion = Promotion.ALL.withTopics(topics).withDifferencesAccepted(acceptDifferences);
        if (!dryRun) {
            destructible();
        }
        try (QuorateClient client = connect(timeout().compareTo(REQUEST_TIMEOUT) < 0 ? timeout() : REQUEST_TIMEOUT)) {
            if (dryRun) {
                return report(client.links().previewPromote(link, promotion));
            }
            confirmation.require(terminal(), price(client.links().describe(link)));
            return report(promote(client.links(), promotion));
        }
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

    /** Returns the last answer. */
    private PromotionStatus promote(Links links, Promotion promotion) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                PromotionStatus status = links.promote(link, promotion);
                if (status.done() || isOver(startNanos)) {
                    return status;
                }
                show(
                        status.obstacles().isEmpty()
                                ? List.of("the promotion is decided, and not all partitions take appends yet")
                                : status.obstacles());
            } catch (QuorateException e) {
                if (!e.isRetriable() && !e.reason().equals("SOURCE_UNAVAILABLE")) {
                    throw e;
                }
                if (isOver(startNanos)) {
                    throw CliException.of(e)
                            .withAdvice("the promotion may have been decided; run the command again to finish it");
                }
                show(List.of(String.valueOf(e.getMessage())));
            }
            Pause.millis(PAUSE_MILLIS);
        }
    }

    private boolean isOver(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos).compareTo(timeout()) >= 0;
    }

    private void show(List<String> reasons) {
        if (shown.isEmpty() || (!reasons.equals(shown) && System.nanoTime() - shownNanos >= REPEAT_NANOS)) {
            reasons.forEach(reason -> terminal().error("waiting: " + TextBytes.escaped(reason)));
            shown = reasons;
            shownNanos = System.nanoTime();
        }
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
